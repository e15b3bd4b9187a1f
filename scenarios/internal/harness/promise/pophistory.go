package promise

import (
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim/testbed/script"
)

// PopGroupPrefix starts the names of the consumer groups whose history is judged. Nothing may reset,
// commit or delete their offsets.
const PopGroupPrefix = "drill-pop"

// Marks of pop consumption.
const (
	HandleOutlivedMaster = "handle honoured by the next master"
	PopReturned          = "unacknowledged message returned"
	PopRepeated          = "repeated pop got its batch"
	PopAckUndone         = "acknowledged message returned after an allowed loss"
)

// popHistory is what the masters of one broker group have answered to pop consumers.
type popHistory struct {
	*Watch
	group    string
	stored   map[popQueue]map[int64]ha.LogOffset // where each delivered message lies
	queues   map[popQueue][]*delivery            // in the order of the answers
	byHandle map[popHandle]*delivery
	asked    map[popHandle]askedEnds
	changes  map[popHandle][]*invisibility // in order of arrival
	releases map[[2]string][]*invisibility // by group and owner
	doubts   map[[2]string][]int64         // by group and client: when each ReqDoubtAnswers arrived
	owned    []*delivery                   // the deliveries that an owner may still renew
	tries    map[[2]string]tries           // by group and attempt id
}

// tries are the pops with one attempt id.
type tries struct {
	owners []string
	last   int64 // the latest arrival
}

// askedEnds says which requests to end a message have reached a broker, whatever their answers were.
type askedEnds struct{ ack, deadLetter bool }

// popSuccess is a successful answer, and the record on which it rests.
type popSuccess struct {
	node    string
	epoch   ha.MasterEpoch // 0: there was no success
	at      ha.LogOffset
	record  string // the ledger's key
	arrival Arrival
	// deadLetterKey is the ledger's key of a dead letter's copy. A master that lacks the copy delivers the message again (C4).
	deadLetterKey string
}

func (m Made) success(at ha.LogOffset, record string) popSuccess {
	return popSuccess{node: m.Node, epoch: m.Epoch, at: at, record: record, arrival: m.Arrival}
}

// invisibility is a request that sets an invisible time.
type invisibility struct {
	popSuccess
	arrived int64
	lasts   time.Duration
}

// delivery is a message that a pop has handed out, and what has become of it since.
type delivery struct {
	popped
	popSuccess
	fifo      bool
	attemptID string
	client    string // the push consumer that asked, or ""
	// owner is the consumer whose renewals must keep the message invisible, or "". While a hand-over waits for
	// its answer, owner is "" and nextOwner names the receiver.
	owner, nextOwner string
	owners           []string      // every owner that it may have had; a release by any of them counts
	handOver         string        // the ledger's key of the hand-over that gave it its owner, or ""
	lasts            time.Duration // the invisible time that the pop asked for
	renewed          int64         // when its owner or a new master last renewed it, or 0
	end              popSuccess    // its acknowledgement or dead letter
}

func (w *Watch) pops(group string) *popHistory {
	if w.popHistories[group] == nil {
		w.popHistories[group] = &popHistory{
			Watch:    w,
			group:    group,
			stored:   map[popQueue]map[int64]ha.LogOffset{},
			queues:   map[popQueue][]*delivery{},
			byHandle: map[popHandle]*delivery{},
			asked:    map[popHandle]askedEnds{},
			changes:  map[popHandle][]*invisibility{},
			releases: map[[2]string][]*invisibility{},
			doubts:   map[[2]string][]int64{},
			tries:    map[[2]string]tries{},
		}
	}
	return w.popHistories[group]
}

func (w *Watch) popsOf(node string) *popHistory { return w.pops(setup.GroupOf(node)) }

// expired reports whether retention may have taken a message. One that no answer has shown may lie anywhere.
func (p *popHistory) expired(q popQueue, offset int64) bool {
	return p.stored[q][offset] < p.truth.Expired(p.group)
}

// binds reports whether a later success had to take an earlier one into account.
func (p *popHistory) binds(earlier, later popSuccess) bool {
	if earlier.deadLetterKey != "" && p.judge.Ledger.LossAllowed(earlier.deadLetterKey) {
		return false
	}
	return earlier.epoch != 0 && earlier.epoch <= later.epoch && earlier.at < later.at && !p.judge.Ledger.LossAllowed(earlier.record)
}

func (p *popHistory) endAsked(h popHandle, deadLetter bool) {
	p.asked[h] = askedEnds{p.asked[h].ack || !deadLetter, p.asked[h].deadLetter || deadLetter}
}

func (p *popHistory) changeAsked(h popHandle, asked *invisibility) {
	p.changes[h] = append(p.changes[h], asked)
}

func (p *popHistory) releaseAsked(group, owner string, asked *invisibility) {
	p.releases[[2]string{group, owner}] = append(p.releases[[2]string{group, owner}], asked)
}

// popAsked notes that a pop may take the batch of an earlier try from its owner.
func (p *popHistory) popAsked(r *wire.PopRequest) {
	if r.AttemptID == "" {
		return
	}
	k := [2]string{r.ConsumerGroup, r.AttemptID}
	owners := p.tries[k].owners
	if !slices.Contains(owners, r.Owner) {
		owners = append(owners, r.Owner)
	}
	p.tries[k] = tries{owners, p.world.Now()}
	for _, d := range p.owned {
		if d.group == r.ConsumerGroup && d.attemptID == r.AttemptID && d.owner != r.Owner {
			d.owner, d.nextOwner, d.renewed = "", "", 0
		}
	}
}

// handOverAsked reports whether the request finds the message with the owner that it names.
func (p *popHistory) handOverAsked(h popHandle, from, to string) bool {
	d := p.byHandle[h]
	if d == nil {
		return false
	}
	d.owners = append(d.owners, to)
	if d.owner != from && d.nextOwner != from {
		return false
	}
	d.owner, d.nextOwner, d.renewed = "", to, 0
	return true
}

func (p *popHistory) handedOver(h popHandle, to, record string) {
	if d := p.byHandle[h]; d != nil && d.nextOwner == to {
		d.owner, d.nextOwner, d.handOver = to, "", record
	}
}

func (p *popHistory) renewed(group, owner string, at int64) {
	p.owned = slices.DeleteFunc(p.owned, func(d *delivery) bool { return max(d.renewed, d.arrival.At)+int64(d.lasts)*9/10 < at })
	for _, d := range p.owned {
		if d.group == group && d.owner == owner {
			d.renewed = max(d.renewed, at)
		}
	}
}

// Promoted notes a master that begins to serve. That renews what owners hold (C6).
func (w *Watch) Promoted(name string) {
	rows := w.Log(name).tables.rows
	for _, d := range w.popsOf(name).owned {
		if d.owner != "" && d.handOver == "" && hasToken(d.token)(rows[d.flightRow(d.offset)]) {
			d.renewed = w.world.Now()
		}
	}
}

// delivered judges a message in the answer to a pop.
func (p *popHistory) delivered(r *wire.PopRequest, m popped, batch []popped, log View, success popSuccess) {
	if p.stored[m.popQueue] == nil {
		p.stored[m.popQueue] = map[int64]ha.LogOffset{}
	}
	p.stored[m.popQueue][m.offset] = m.log
	if !strings.HasPrefix(m.group, PopGroupPrefix) {
		return
	}
	_, unordered := log.Sets(GroupRow(m.group), func(row string) bool { return !FromJSON[wire.SubscriptionGroupConfig](row).ConsumeMessageOrderly })
	row := m.flightRow(m.offset)
	// A repeated pop gets its batch, even one from before the group became FIFO.
	repeat := slices.ContainsFunc(log.Changes, func(c Change) bool { return c.At < success.at && c.Row == row && hasToken(m.token)(c.Value) })
	d := &delivery{
		popped: m, popSuccess: success, fifo: r.Order || (!unordered && !repeat), attemptID: r.AttemptID,
		client: r.Client, owner: r.Owner, owners: []string{r.Owner, r.Client}, lasts: millis(r.InvisibleTime),
	}
	_, attemptAllowed := log.Sets(GroupRow(m.group), func(row string) bool {
		return row == "" || m.attempt <= FromJSON[wire.SubscriptionGroupConfig](row).RetryMaxTimes+1
	})
	if !attemptAllowed && !repeat {
		p.fail("too-many-attempts", "%s delivers the message %s for attempt %d", d.node, m, m.attempt)
	}
	for _, old := range p.queues[m.popQueue] {
		same := old.offset == m.offset && old.log == m.log
		if same || d.fifo {
			p.compare(old, d, same)
		}
	}
	for _, offset := range log.tables.inFlight[m.popQueue] {
		left := !slices.ContainsFunc(batch, func(x popped) bool { return x.id == m.id && x.offset == offset })
		if p.expired(m.popQueue, offset) && log.putTwice(m.popHandle, success.at) && hasToken(m.token)(log.tables.rows[m.flightRow(offset)]) {
			continue // an earlier try gave it out with this one, and it may have expired since
		}
		if d.fifo && offset < m.offset && left && log.tables.complete {
			p.fail("out-of-order", "%s delivers the message %s before offset %d", d.node, m, offset)
		}
	}
	if d.fifo && !p.skips(checker.PopOrder, !log.tables.complete) && !repeat {
		p.checkBehindReturned(d, batch, log)
	}
	if p.byHandle[m.popHandle] != nil {
		p.judge.Marks[PopRepeated]++
		return
	}
	if m.attempt > 1 {
		p.judge.Marks[PopReturned]++
	}
	p.byHandle[m.popHandle], p.queues[m.popQueue] = d, append(p.queues[m.popQueue], d)
	if d.owner != "" {
		p.owned = append(p.owned, d)
	}
}

// checkBehindReturned judges a message of a FIFO batch whose first message is delivered again. It must not be a
// new message, and must not spend an attempt (C5).
func (p *popHistory) checkBehindReturned(d *delivery, batch []popped, log View) {
	first := batch[slices.IndexFunc(batch, func(x popped) bool { return x.id == d.id })]
	_, firstReturned := log.attemptsBefore(first.popHandle, d.at)
	if !firstReturned || first.offset == d.offset {
		return
	}
	attempts, returned := log.attemptsBefore(d.popHandle, d.at)
	switch {
	case !returned:
		p.fail("out-of-order", "%s delivers the new message %s while offset %d is unacknowledged", d.node, d.popped, first.offset)
	case d.attempt > max(attempts, 1):
		p.fail("attempt-untried", "%s counts an attempt against the message %s, which waits behind offset %d", d.node, d.popped, first.offset)
	}
}

// compare judges a delivery by an earlier one of the same message, or of the same FIFO queue.
func (p *popHistory) compare(old, d *delivery, same bool) {
	switch {
	case same && p.binds(old.end, d.popSuccess):
		p.fail("acknowledged-returns", "%s delivers the message %s, whose acknowledgement %s answered", d.node, d.popped, old.end.node)
	case same && old.end.epoch != 0 && old.end.epoch < d.epoch:
		p.judge.Marks[PopAckUndone]++
	case old.token == d.token, p.asked[old.popHandle] != askedEnds{}, !p.binds(old.popSuccess, d.popSuccess):
	default:
		until, name := p.invisibleUntil(old, d.epoch), "two-holders"
		if !d.fifo {
			name = "returned-early"
		}
		early := p.world.Now() < until
		if !p.skips(checker.InvisibleTime, early && p.clockShortens(old)) && early {
			const text = "%s delivers the message %s, and the one at offset %d is invisible until %s: " +
				"%s delivered it for %v on a pop of %s, last renewed at %s"
			p.fail(name, text, d.node, d.popped, old.offset, script.Instant(until),
				old.node, old.lasts, script.Instant(old.arrival.At), script.Instant(old.renewed))
		}
	}
}

// invisibleUntil is the earliest time at which a master of an epoch may deliver a message again. It owes
// the last invisible time that was answered, unless a later request has asked for less.
func (p *popHistory) invisibleUntil(d *delivery, epoch ha.MasterEpoch) int64 {
	end := func(from int64, lasts time.Duration) int64 { return from + int64(lasts*9/10-driftMargin) }
	longest := millis(p.setup.View().Broker(d.node).RenewMaxTimeMillis)
	until := max(end(d.arrival.At, d.lasts), min(end(d.renewed, d.lasts), end(d.arrival.At, longest)))
	doubted := slices.ContainsFunc(p.doubts[[2]string{d.group, d.client}], func(at int64) bool {
		return at >= d.arrival.At && at-d.arrival.At < int64(doubtReach)
	})
	if doubted || (d.handOver != "" && p.judge.Ledger.LossAllowed(d.handOver)) {
		until = end(d.arrival.At, d.lasts)
	}
	tried, ownedSince := p.tries[[2]string{d.group, d.attemptID}], d.arrival.At
	for _, c := range p.changes[d.popHandle] {
		if c.epoch == 0 || c.epoch > epoch || p.judge.Ledger.LossAllowed(c.record) {
			until = min(until, end(c.arrived, c.lasts))
			continue
		}
		// A change takes the message from its owner, until a repeated pop gives it one again.
		until, ownedSince = end(c.arrived, c.lasts), c.arrived
	}
	if ownedSince > d.arrival.At && tried.last < ownedSince {
		return until
	}
	for _, owner := range slices.Concat(d.owners, tried.owners) {
		for _, r := range p.releases[[2]string{d.group, owner}] {
			if r.arrived >= ownedSince {
				until = min(until, end(r.arrived, r.lasts))
			}
		}
	}
	return until
}

// doubtReach is how long after a pop's arrival a ReqDoubtAnswers can concern it. That covers its long poll, and the
// transit of its answer.
const doubtReach = time.Minute

// driftMargin covers how far two brokers' clocks drift apart between two stamps of the group clock.
const driftMargin = 100 * time.Millisecond

// clockShortens reports whether injected clock faults may have shortened an invisible time.
func (p *popHistory) clockShortens(d *delivery) bool {
	wrongWall := p.setup.WallOffset() > 0 || judge.Faults(p.truth.Truth).Clocks(p.world.Now(), setup.IsBroker).Wall > 0
	return p.setup.Wild || (wrongWall && p.lastBoot >= d.arrival.At && p.setup.View().Broker(d.node).TimerCountDowntime)
}

// ended judges an acknowledgement or a dead letter. token is the one that the message had when the log ended it.
func (p *popHistory) ended(h popHandle, token wire.PopToken, dead bool, success popSuccess) {
	d := p.byHandle[h]
	if d == nil {
		return
	}
	h.token = token
	if !dead && !p.asked[h].ack && !p.expired(h.popQueue, h.offset) {
		p.fail("ended-unasked", "%s has ended the message %s, and its latest holder has not acknowledged it", success.node, h)
	}
	if success.deadLetterKey == "" && success.record == d.end.record { // a repeated request shows no copy
		success.deadLetterKey = d.end.deadLetterKey
	}
	if !p.binds(d.end, success) {
		d.end = success
	}
	if success.epoch > d.epoch && token == d.token {
		p.judge.Marks[HandleOutlivedMaster]++
	}
}

// changed demands that a handle counts for nothing once its message or its FIFO queue has another holder.
func (p *popHistory) changed(h popHandle, success popSuccess) {
	d := p.byHandle[h]
	if d == nil {
		return
	}
	for _, later := range p.queues[h.popQueue] {
		otherHolder := later.token != h.token && (later.fifo || later.offset == h.offset)
		if otherHolder && p.binds(d.popSuccess, later.popSuccess) && p.binds(later.popSuccess, success) {
			p.fail("two-holders", "%s prolongs the message %s for an earlier holder than that of offset %d", success.node, h, later.offset)
		}
	}
}
