package sendqueue

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/fifo"
	"lockstep/node/broker/internal/overload"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// Queue holds the sends that wait. Its zero value is not usable; see Connect.
type Queue struct {
	o        *config.Options
	env      *env.Env
	log      Log
	producer Producer
	router   Router

	lines       lines
	tries       tries
	sweptAt     node.Time
	slowed      int       // lines
	sweepAt     node.Time // while the queue has sends
	diskReadyAt node.Time // when the disk last kept up while the queue had sends
	movedAt     node.Time // when something was last proven, or nothing waited
	settledAt   node.Time // with sends in the queue
	lastRead    bool      // between BeginStop and EndStop
	stopping    bool

	window           overload.Window
	flooded          bool // one-way sends have filled the window, and some still wait
	overloadedUntil  node.Time
	size, narrowSize overload.Bytes // as of the last measurement
	progress         progress
	provenAt         node.Time // of the last progress
	unproven         fifo.Queue[unprovenSend]
	proofTook        time.Duration // of the last one that left it
}

// Connect sets what this part works with. It comes before any other call.
func (q *Queue) Connect(o *config.Options, e *env.Env, log Log, producer Producer, router Router) {
	*q = Queue{o: o, env: e, log: log, producer: producer, router: router}
	q.lines.bySession = map[node.SessionID]*line{}
	q.tries.calls = map[tryKey]*call{}
	q.tries.habits = map[node.SessionID]*habit{}
	q.size = overload.Bytes(o.MinSendWindowBytes)
	q.narrowSize = q.size
}

// OfferForwarded is Offer for a send that goes to another broker.
func (q *Queue) OfferForwarded(s node.SessionID, f *wire.Frame, t *Ticket) (taken bool) {
	if !q.windowed() {
		return false
	}
	if q.Offer(s, f, t) {
		return true
	}
	t.hadTurn = true // the relay may give it back, and it must not queue behind later sends then
	return false
}

// Offer queues or refuses a send that has to wait, and reports whether it did. Otherwise its turn has come.
func (q *Queue) Offer(s node.SessionID, f *wire.Frame, t *Ticket) (taken bool) {
	if t.hadTurn {
		return false
	}
	if q.o.HasSendWindow() {
		t.kind = KindOf(f)
	}
	now := q.env.Now.Mono
	x := queuedSend{Ticket: t, queued: now}
	if q.windowed() {
		x.waitsAs = t.kind
	}
	if x.waitsAs == OneWay {
		q.window.OneWay(now, t.Size, q.limits())
	}
	if q.lines.Len() == 0 && !q.mustWait(&x, f, x.waitsAs.mayBeAwaited()) || q.passesQueue(s, f, x.waitsAs) {
		return false
	}
	if x.waitsAs == Ambiguous {
		var repeat bool
		if t.call, repeat = q.tries.arrive(now, keyOf(s, f)); repeat {
			t.kind, x.waitsAs = Awaited, Awaited
		}
	}
	if x.waitsAs == Awaited && q.lines.refusable+x.charge() > q.o.MaxSendQueueBytes && !q.makesRoom(f) {
		q.tries.leave(t)
		q.producer.Refuse(s, f, q.Full())
		return true
	}
	x.frame = *f
	q.add(s, x)
	return true
}

// add queues a send, and keeps the queue within its limit.
func (q *Queue) add(s node.SessionID, x queuedSend) {
	if q.lines.Len() == 0 {
		q.sweepAt = x.queued.Add(q.limits().Tick())
		q.sweptAt, q.movedAt = x.queued, x.queued
	}
	l := q.lines.add(s, x)
	if x.waitsAs.mayBeUnheard() && q.floods(l) {
		q.slow(l, true)
	}
	for q.lines.refusable > q.o.MaxSendQueueBytes || q.lines.charged > overdraft*q.o.MaxSendQueueBytes {
		q.serve(q.lines.next())
	}
}

// overdraft is the queue's largest size, in limits. A slowed connection still delivers what was under way, and a closed one
// cannot be slowed. Beyond that size, sends are stored whatever the window says.
const overdraft = 2

// passesQueue reports an arriving send that is refused or handed to the relay at once.
func (q *Queue) passesQueue(s node.SessionID, f *wire.Frame, kind Kind) bool {
	switch {
	case !q.turnsAway(s, f.Head.Oneway()):
		return false
	case kind == Awaited || !q.log.IsMaster():
		return !q.Holds(s)
	case kind == OneWay: // a relay that has cleared the flag keeps the send after a refusal
		return !f.Head.Oneway()
	}
	// A client that listens must be free to try another group. But a busy broker's change of role is part of its overload.
	busy := q.lines.Len() > 0 || q.Overloaded()
	changesRole := q.router.HandingOver() || q.router.TakingOver()
	return !busy || !changesRole
}

// mustWait reports that a send cannot have its turn now. One that may be unheard also waits out what would refuse another.
func (q *Queue) mustWait(x *queuedSend, f *wire.Frame, awaited bool) bool {
	if x.waitsAs.mayBeUnheard() && q.log.IsMaster() && (q.lastRead || q.log.Admit(q.env.Now) != nil) {
		return true
	}
	if mayBeJob := x.waitsAs == Ambiguous || x.call != nil; mayBeJob && q.jobsFill() {
		return true
	}
	return q.log.DiskBehind() || q.producer.AwaitsIndex(f) || q.windowFull(awaited)
}

// turnsAway reports that a connection's sends do not enter the window now: they are refused for the broker's
// role or state, or held by the relay until a hand-over ends. The window must not delay that.
func (q *Queue) turnsAway(s node.SessionID, oneWay bool) bool {
	if !q.windowed() {
		return false
	}
	if !q.log.IsMaster() {
		return !q.router.Forwards(s, oneWay)
	}
	why := q.log.Admit(q.env.Now)
	return why != nil && why.Throttle == replog.NotThrottled
}

// waits reports that a line's first send stays in the queue.
func (q *Queue) waits(l *line) bool {
	x := &l.sends[0]
	if x.superseded {
		return false
	}
	if q.turnsAway(l.session, x.waitsAs.mayBeUnheard()) {
		return x.waitsAs.mayBeUnheard() && q.log.IsMaster()
	}
	return q.mustWait(x, &x.frame, l.hasListener())
}

// makesRoom reports that a full queue stores sends beyond the window instead of refusing one. A burst can fill it before
// the window has grown.
func (q *Queue) makesRoom(f *wire.Frame) bool {
	late := q.window.Slow(q.limits()) && q.exceeded()
	return q.windowed() && !late && !q.log.DiskBehind() && !q.producer.AwaitsIndex(f)
}

// Full is the refusal of a send for which the queue has no room.
func (q *Queue) Full() *replog.Refusal {
	return replog.Busy(replog.ThrottleQueueFull, "[OVERLOAD]broker busy: %d bytes of sends wait for the disk (maxSendQueueBytes)", q.lines.charged)
}

// floods reports that the queue is full, and that a line is among the fullest: it has at least half an equal share.
func (q *Queue) floods(l *line) bool {
	limit := q.o.MaxSendQueueBytes
	return l.unheard > 0 && !q.lastRead && q.lines.charged >= limit && l.charged*int64(q.lines.Len()) >= limit/2
}

// relieve lets a line's sender go on, if it may.
func (q *Queue) relieve(l *line) {
	if !q.floods(l) {
		q.slow(l, false)
	}
}

// slow stops or resumes a line's sender.
func (q *Queue) slow(l *line, on bool) {
	switch {
	case on == l.slowed:
		return
	case on:
		q.slowed++
	default:
		q.slowed--
	}
	l.slowed = on
	q.router.Slow(l.session, on)
}

// serve stores, forwards or refuses a line's first send.
func (q *Queue) serve(l *line) {
	first := &l.sends[0]
	if first.waitsAs.mayBeUnheard() && !first.frame.Head.Oneway() && !q.log.IsMaster() && !q.router.Forwards(l.session, false) {
		q.answerEarly(l, first) // only as a one-way send can it go on
	}
	x := q.lines.take(l)
	q.tries.leave(x.Ticket)
	q.relieve(l)
	if x.superseded {
		return
	}
	x.hadTurn = q.windowed()
	if !x.hadTurn || !q.router.Forward(l.session, &x.frame) {
		q.producer.Store(l.session, &x.frame)
	}
	if x.hadTurn {
		q.window.Opened(q.open(), x.queued, q.limits())
	}
}

// standstill is for how many time-outs one-way sends wait while nothing is proven. Their connections may carry consumers too.
const standstill = 5

func everyConnection(node.SessionID) bool { return true }

// Settle refuses the queued sends that would be too late, and serves those whose turn has come.
func (q *Queue) Settle() {
	now := q.env.Now.Mono
	q.measure()
	q.tries.expire(now)
	q.forgetProven()
	if q.lines.Len() == 0 {
		return
	}
	again := q.settledAt == now
	q.settledAt = now
	if !q.log.DiskBehind() {
		q.diskReadyAt = now
	}
	q.lines.takeTurns(q.Overloaded() || q.lines.unheard > 0 || len(q.tries.calls) > 0)
	if now >= q.sweepAt {
		q.sweepAt = now.Add(q.limits().Tick())
		q.sweep()
		if now.Sub(q.movedAt) >= standstill*q.limits().Patience {
			q.movedAt = now
			q.storeOneWay(everyConnection)
		}
	} else if again && q.windowed() && !q.log.IsMaster() { // the relay makes room after this, and only a new step may use it
		return
	}
	for q.lines.Len() > 0 && !q.waits(q.lines.next()) {
		q.serve(q.lines.next())
	}
	q.serveListeners()
	q.measure()
}

// serveListeners goes past a next line that waits only because it may be one-way. The others still take turns.
func (q *Queue) serveListeners() {
	ready := func(l *line) bool { return l.hasListener() && !q.waits(l) }
	for q.lines.fair && q.lines.awaited > 0 {
		round := q.lines.inTurn(ready)
		if len(round) == 0 {
			return
		}
		for _, l := range round {
			if ready(l) {
				q.serve(l)
			}
		}
	}
}

// BeforeHandOver stores the waiting one-way sends that could not follow the mastership.
func (q *Queue) BeforeHandOver() {
	q.storeOneWay(func(s node.SessionID) bool { return !q.router.Forwards(s, true) })
}

// BeginStop lets the slowed connections deliver what they hold. It reports whether sends that may be unheard are waiting.
// They stay in the queue until EndStop, so that the slaves can catch up for a hand-over.
func (q *Queue) BeginStop() (waiting bool) {
	q.lastRead = true
	for _, l := range q.lines.all() {
		q.slow(l, false)
	}
	return q.lines.unheard > 0
}

// EndStop stores what only the window has held back, and ends the window for good. With a successor, the sends that
// may be unheard go on to that instead.
func (q *Queue) EndStop(hasSuccessor bool) {
	q.lastRead = false
	if hasSuccessor && q.lines.unheard > 0 {
		return
	}
	q.storeOneWay(everyConnection)
	for q.lines.Len() > 0 && !q.log.DiskBehind() && !q.producer.AwaitsIndex(&q.lines.next().sends[0].frame) {
		q.serve(q.lines.next())
	}
	q.stopping = true
}

// Unheard counts the queued sends whose loss their clients may not notice.
func (q *Queue) Unheard() int { return q.lines.unheard }

func (q *Queue) storeOneWay(of func(node.SessionID) bool) {
	for _, l := range q.lines.all() {
		for l.unheard > 0 && of(l.session) {
			q.serve(l)
		}
	}
}

// SessionDown notes the end of a connection. Its queued sends stay.
func (q *Queue) SessionDown(s node.SessionID) {
	if l := q.lines.bySession[s]; l != nil {
		q.lines.close(l)
	}
}

// Holds reports whether a connection has queued sends.
func (q *Queue) Holds(s node.SessionID) bool { return q.lines.bySession[s] != nil }

// Bytes is the size of the queued sends.
func (q *Queue) Bytes() int64 { return q.lines.charged }

// LongestWait is how long the oldest queued send has waited, or 0.
func (q *Queue) LongestWait(now node.Time) (longest time.Duration) {
	for _, l := range q.lines.heap {
		longest = max(longest, now.Sub(l.sends[0].queued))
	}
	return longest
}

// Deadline is when queued sends may have to be refused.
func (q *Queue) Deadline() node.Time {
	if q.lines.Len() == 0 {
		return node.Never
	}
	return q.sweepAt
}
