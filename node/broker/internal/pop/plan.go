package pop

import (
	"iter"

	"lockstep/node/broker/internal/budget"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
	"lockstep/storage"
)

// A search runs in the broker's loop, so it has a budget, in units of sql92.Selector.Cost.
const (
	searchBudget = 1 << 20
	recordCost   = 1 << 8
)

// plan is what a poll would get now. Making it changes nothing in the log.
type plan struct {
	*round
	poll *poll

	parts   []part
	missing []read
	found   int // deliveries
	taken   int // deliveries, dead letters and missing records, which count against the poll's maximum
	fresh   int // of those, what would be new in flight
	bytes   int
	cost    int
	visits  int // of queues

	messageGroups [][]byte // of the deliveries; see claimsGroup

	candidates int           // messages that some poll could get
	repeats    wire.PopToken // of the batch that the poll's attempt id names, if that is still held
	paid       bool          // its records were charged to the memory for answers when they were read
	closed     bool          // no further queue may join the batch
	throttled  bool          // the bound on messages in flight held a message back
	incomplete bool          // a record is missing
	working    bool          // the search has not reached the end of the queues
}

// part is the share of one queue in a plan.
type part struct {
	id         int32
	cursor     int64
	deliveries []delivery // ascending
	dead       []deadLetter
	lost       []int64
	stalled    bool // a record is missing, and later ones may not overtake it
	ungrouped  bool // a delivery has no message group; see claimsGroup

	aside       []inflight.Message // retries of other topics; see retries.go
	othersAside int                // those that were set aside before

	// These matter while the group has several filters; see otherfilters.go.
	passesWanted bool            // the cursor passes a message that another filter selects
	missed       []metadata.Mark // for the filters that have no mark yet, or a later one
	leftToOthers []int64         // were given back, and end because only other filters select them
	held         bool            // such a message waits for its filter in a FIFO queue
	ownMark      *ownMark
}

// ending counts the messages in flight that end without a delivery.
func (pt *part) ending() int { return len(pt.dead) + len(pt.lost) + len(pt.leftToOthers) }

// delivery is a message as it is in flight now, if it is.
type delivery struct {
	inflight.Message
	attempt int32
	record  storage.Record
}

// queuesOf yields a poll's queues. Each poll begins at another one. A poll of one queue also serves
// its share of the removed queues, which nobody asks for.
func (r *round) queuesOf(p *poll) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		if p.queue >= 0 {
			for id := p.queue; id < r.inUse; id += r.queues {
				if !yield(id) {
					return
				}
			}
			return
		}
		for i := range r.inUse {
			if !yield((int32(p.turn%uint32(r.inUse)) + i) % r.inUse) {
				return
			}
		}
	}
}

// bounds are the offsets of a queue that consumers may get. A removed queue gives out no new message.
func (r *round) bounds(id int32) (first, end int64) {
	first, end = r.Service.bounds(r.sub.key.Topic, id)
	if id >= r.queues {
		end = min(end, r.cursor(id))
	}
	return first, end
}

func (sv *Service) bounds(topic string, id int32) (first, end int64) {
	q := sv.log.QueueOf(topic, id)
	if q == nil {
		return 0, 0
	}
	return max(q.Min(), sv.metadata.State().Floor(topic, id)), q.Confirmed()
}

// inGap reports a message that may lie in segments which this log misses. It waits for another master.
func (r *round) inGap(id int32, offset int64) bool {
	return r.metadata.InGap(r.log.QueueOf(r.sub.key.Topic, id), offset)
}

func (r *round) cursor(id int32) int64 { return r.metadata.State().Cursor(r.sub.key, id) }

func (pl *plan) ordered() bool { return !pl.poll.away && (pl.fifo || pl.poll.order) }

func (pl *plan) full() bool { return pl.taken >= pl.poll.max || pl.cost >= searchBudget }

// search goes through the queues: returned messages first, then new ones.
func (pl *plan) search() {
	pl.repeats = pl.heldBatch()
	pl.poll.owed = pl.repeats != 0 && pl.poll.takes()
	for id := range pl.queuesOf(pl.poll) {
		if pl.full() || pl.closed {
			break
		}
		pl.visits++
		pt := part{id: id, cursor: pl.cursor(id)}
		switch q := pl.table().Queue(pl.sub.key, id); {
		case pl.repeats != 0:
			pl.searchBatch(&pt, q)
		case pl.poll.away:
			pl.searchRetries(&pt, q)
		case pl.ordered():
			pl.searchInOrder(&pt, q)
		default:
			due, next := q.Due(pl.now, pl.poll.max-pl.taken, pl.owners.deadline)
			pl.wakeWhen(next)
			for _, m := range due {
				pl.again(&pt, m)
			}
			pl.searchNew(&pt)
		}
		if len(pt.deliveries)+pt.ending()+len(pt.aside) > 0 || pt.cursor > pl.cursor(id) || pt.ownMark != nil {
			pl.parts = append(pl.parts, pt)
		}
	}
	pl.working = pl.working || pl.full()
}

// heldBatch returns the token of an earlier try of the poll whose messages are still invisible, or 0.
func (pl *plan) heldBatch() wire.PopToken {
	if !pl.table().Received(pl.sub.key, pl.poll.receive) {
		return 0
	}
	for id := range pl.queuesOf(pl.poll) {
		for m := range pl.table().Queue(pl.sub.key, id).All() {
			if m.Receive == pl.poll.receive && pl.owners.deadline(m) > pl.now {
				return m.Token
			}
		}
	}
	return 0
}

func (pl *plan) searchBatch(pt *part, q *inflight.Queue) {
	for m := range q.All() {
		if m.Token == pl.repeats {
			pl.again(pt, m)
		}
	}
}

// again plans what becomes of a message in flight. A retry is not filtered again.
func (pl *plan) again(pt *part, m inflight.Message) {
	pl.candidates++
	if pl.full() {
		return
	}
	r, state := pl.record(pt, m.Offset, 1)
	d := delivery{m, m.NextAttempt(), r}
	if pl.repeats != 0 {
		d.attempt = m.Attempts
	}
	switch {
	case state == recordGone && pl.repeats != 0: // its holder may still work on it, and blocks a FIFO queue
		pl.wakeWhen(pl.owners.deadline(m))
	case state == recordGone:
		pl.cost += recordCost
		pt.lost = append(pt.lost, m.Offset)
	case state == recordMissing:
	case pl.foreign(&r) != 0:
		pl.cost += recordCost
		m.Receive, m.Owner, m.Period = pl.foreign(&r), 0, 0
		pt.aside = append(pt.aside, m)
	case pl.leavesToOthers(pt, &d):
		pl.cost += recordCost
	case !pl.fits(&r):
	case d.attempt > pl.maxAttempts && pl.poll.takes() && pl.repeats == 0 && pl.planDeadLetter(pt, &d):
		pl.taken++
	default:
		pl.take(pt, d)
	}
}

// searchNew looks for messages from the cursor on.
func (pl *plan) searchNew(pt *part) {
	if pt.id >= pl.queues || pl.inGap(pt.id, pt.cursor) || !pl.searchMissed(pt) {
		return
	}
	p, from := pl.poll, pt.cursor
	first, end := pl.bounds(pt.id)
	if s := p.skipped[pt.id]; s.from <= from {
		pt.cursor = max(from, s.to)
	}
	pt.cursor = max(pt.cursor, first)
	if max(from, first) < end {
		pl.candidates++
	}
	passed, unbroken := pt.cursor, true
	for ; pt.cursor < end && !pl.full() && pl.roomInFlight(); pt.cursor++ {
		if next := min(pl.sub.nextWanted(pt.id, pt.cursor), end); next > pt.cursor {
			pt.cursor = next - 1
			if unbroken {
				passed = next
			}
			continue
		}
		r, state := pl.newRecord(pt, end)
		if state == recordMissing {
			break
		}
		if label := pl.foreign(&r); label != 0 && state == recordRead {
			if !pl.maySetAside(pt) {
				break
			}
			pl.cost, pl.fresh, unbroken = pl.cost+recordCost, pl.fresh+1, false
			pt.aside = append(pt.aside, inflight.Message{Offset: pt.cursor, Receive: label})
			continue
		}
		wanted, cost := state == recordRead, 0
		if wanted {
			wanted, cost = p.selection().matches(&r)
		}
		pl.cost += recordCost + cost
		if wanted && (!pl.claimsGroup(pt, &r) || !pl.fits(&r)) {
			break
		}
		if !wanted && state == recordRead {
			goesOn, wantedByOther := pl.passes(pt, &r)
			if !goesOn {
				break
			}
			unbroken = unbroken && !wantedByOther
		}
		if wanted {
			pl.fresh++
			pl.take(pt, delivery{inflight.Message{Offset: pt.cursor}, 1, r})
		}
		unbroken = unbroken && !wanted
		if unbroken {
			passed = pt.cursor + 1
		}
	}
	if passed > from {
		if p.skipped == nil {
			p.skipped = map[int32]span{}
		}
		p.skipped[pt.id] = span{from, passed}
	}
}

// roomInFlight reports whether one more message may be in flight. A group that has none gets one
// beyond the limit of all groups, because the others may keep their places for hours.
func (pl *plan) roomInFlight() bool {
	t := pl.table()
	own := t.InGroup(pl.sub.key.Group) + pl.fresh
	if !pl.poll.takes() {
		return true
	}
	hasShare := budget.HasShare(own, t.Len()+pl.fresh, pl.o.MaxInFlightMessages)
	first := own == 0 && t.Len() < pl.o.MaxInFlightMessages+pl.o.MaxGroups
	pl.throttled = own >= pl.o.MaxInFlightPerGroup || (!hasShare && !first)
	if !hasShare && own < pl.o.MaxInFlightPerGroup {
		pl.reclaim()
	}
	return !pl.throttled
}

// fits charges a record to the answer. The first always fits, and one that does not ends the search.
// A repeat gets its whole batch, also if the limit has been lowered since.
func (pl *plan) fits(r *storage.Record) bool {
	if pl.repeats == 0 && pl.bytes > 0 && pl.bytes+r.Size() > pl.maxBytes() {
		pl.taken = pl.poll.max
		return false
	}
	pl.bytes += r.Size()
	return true
}

func (pl *plan) take(pt *part, d delivery) {
	pt.deliveries = append(pt.deliveries, d)
	pl.found++
	pl.taken++
}

// body is the records of the answer. All groups share the bytes of a large one at its first delivery.
func (pl *plan) body() []byte {
	for _, pt := range pl.parts {
		if d := pt.deliveries; pl.found == 1 && len(d) == 1 && d[0].attempt == 1 && d[0].record.Size() >= budget.ShareFrom {
			return d[0].record.Raw
		}
	}
	body := make([]byte, 0, pl.bytes)
	for _, pt := range pl.parts {
		for i := range pt.deliveries {
			body = storage.AppendRedelivery(body, &pt.deliveries[i].record, pt.deliveries[i].attempt-1)
		}
	}
	return body
}
