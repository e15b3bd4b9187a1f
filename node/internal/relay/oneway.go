package relay

import (
	"cmp"
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/internal/pause"
	"lockstep/node/wire"
)

// A client that may not hear a refusal must be slowed instead. A relay therefore follows such sends with a mark, which is
// a hello that wants an answer. While too much lies before unanswered marks, or the tunnel is half full, it does not read
// its client. A broker slows a relay by withholding those answers. While the group cannot write, nobody is slowed.

// MarkOpaque is the number of every mark. Their answers come in order.
const MarkOpaque = -1

const (
	// oneWayWindow lets a connection carry 28 MB/s to a broker that is 70 ms away.
	oneWayWindow = 2 << 20
	// markPatience stops a slow sender before it has filled that window, or many of them would overflow a broker's queue.
	markPatience = 500 * time.Millisecond
)

// stretch is a part of a connection's sends that may be unheard, in bytes.
type stretch struct {
	all    int64
	oneWay int64 // no answer accounts for these
}

// oneWayFlow counts the bytes of a tunnel's sends that may be unheard.
type oneWayFlow struct {
	waiting  int64     // held or in flight
	unmarked stretch   // sent after the last mark
	marks    []stretch // what lies before each unanswered mark
	marked   int64     // their sum
	// movedAt is when a mark was last answered, or the first one sent.
	movedAt node.Time
	// stuckAt is since when sends have had no connection or were refused, or 0. A refusal for a hand-over does not count.
	stuckAt node.Time
	muted   bool
}

func (q *request) isOneWaySend() bool { return q.isSend() && q.frame.Head.Oneway() }

// mayBeUnread reports sends that have left without a copy being kept, and that no answered mark has followed.
func (o *oneWayFlow) mayBeUnread() bool {
	return o.unmarked.oneWay > 0 || slices.ContainsFunc(o.marks, func(mark stretch) bool { return mark.oneWay > 0 })
}

// renewHold begins the hold of a send that may be unheard anew. Its end would lose the send, so only an outage may use it up.
func (t *tunnel) renewHold(q *request) {
	if q.unheard {
		q.expires = max(q.expires, t.relay.now.Add(t.relay.config.Hold))
	}
}

// expiryOf is when a held request ends. One that may be unheard outlasts a send in flight, whose answer may end the outage.
func (t *tunnel) expiryOf(q *request) node.Time {
	if q.unheard && t.flying[classSend] > 0 {
		return node.Never
	}
	return q.expires
}

// renewHoldsInFlight is for the moment at which a master stops taking sends. Those in flight have not waited for a master yet.
func (t *tunnel) renewHoldsInFlight() {
	for _, q := range t.inFlight { // tidy:unordered each is changed by itself
		t.renewHold(q)
	}
}

// sentUnheard notes such a send that has left.
func (t *tunnel) sentUnheard(sent stretch) {
	o := &t.oneWay
	o.unmarked.all += sent.all
	o.unmarked.oneWay += sent.oneWay
	if o.unmarked.all < t.relay.config.MarkEvery {
		return
	}
	if len(o.marks) == 0 {
		o.movedAt = t.relay.now
	}
	o.marks = append(o.marks, o.unmarked)
	t.countMarked(o.unmarked, 1)
	o.unmarked = stretch{}
	t.relay.out.Send(t.upstream, wire.NewRequest(wire.ReqRelayHello, MarkOpaque, nil, nil))
}

func (t *tunnel) markAnswered() {
	if o := &t.oneWay; len(o.marks) > 0 {
		t.countMarked(o.marks[0], -1)
		t.relay.acceptedBytes += o.marks[0].oneWay
		o.marks = o.marks[1:]
		o.movedAt = t.relay.now
	}
}

func (t *tunnel) forgetMarks() {
	for _, mark := range t.oneWay.marks {
		t.countMarked(mark, -1)
	}
	t.oneWay.marks, t.oneWay.unmarked = nil, stretch{}
}

func (t *tunnel) countMarked(mark stretch, sign int64) {
	t.oneWay.marked += sign * mark.all
	t.relay.sendBytes += sign * mark.oneWay
}

// HeldOneWay counts the sends that may be unheard and have not left.
func (r *Relay) HeldOneWay() (n int) {
	for _, t := range r.tunnels {
		for _, q := range t.held {
			if q.unheard {
				n++
			}
		}
	}
	return n
}

// OwesOneWay reports one-way sends that are held, or lie before an unanswered mark or the hello of a parting.
func (r *Relay) OwesOneWay() bool {
	owes := func(t *tunnel) bool { return t.oneWay.waiting+t.oneWay.marked > 0 }
	return len(r.partings) > 0 || slices.ContainsFunc(r.tunnels, owes)
}

// movesUntil is how long the connection counts as slow and not as dead, because one-way sends were getting through.
func (t *tunnel) movesUntil() node.Time {
	if t.oneWay.movedAt == 0 {
		return 0
	}
	return t.oneWay.movedAt.Add(t.relay.config.AnswerTimeout)
}

// noteStuck is for a send that cannot leave or was refused.
func (t *tunnel) noteStuck() { t.oneWay.stuckAt = cmp.Or(t.oneWay.stuckAt, t.relay.now) }

// outageAt is when the group counts as unable to write, unless it accepts a send before.
func (t *tunnel) outageAt() node.Time {
	if t.oneWay.stuckAt == 0 {
		return node.Never
	}
	return t.oneWay.stuckAt.Add(t.relay.config.Hold)
}

// settleMute stops or resumes the reading of the client.
func (t *tunnel) settleMute() {
	o, now := &t.oneWay, t.relay.now
	withheld := o.marked >= oneWayWindow || o.marked > 0 && now.Sub(o.movedAt) >= markPatience
	crowded := o.waiting > 0 && !t.fitsIn(0, halfLimits) && now < t.outageAt()
	behind := (withheld || crowded) && !t.relay.draining
	if behind && crowded {
		t.wakeAt(t.outageAt())
	}
	t.mute(behind && t.client != 0)
}

func (t *tunnel) mute(on bool) {
	if on != t.oneWay.muted {
		t.oneWay.muted = on
		t.relay.config.Paused.Note(&t.relay.out, t.client, pause.RelayBehind, on)
	}
}
