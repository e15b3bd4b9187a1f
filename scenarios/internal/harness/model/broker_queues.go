package model

import (
	"math"
	"slices"
	"strings"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
)

// queue is a queue during an exchange.
type queue struct {
	promise.Queue
	// start is its first offset, and end the offset after the last message that consumers may see.
	start, end Span
	// stored is the offset after its last message on the disk, when the request arrived and now.
	stored Span
}

func (x *Exchange) queue(topic string, id int32) queue {
	key, log := promise.QueueKey{Topic: topic, ID: id}, x.log()
	q := queue{Queue: log.Queue(key)}
	_, end := log.Range()
	x.SkipIf(!log.Complete() || x.to < x.from || !x.steady && x.changesThen != x.broker.changes && x.broker.shown == 0)
	least, most := x.firstKept()
	q.start = Span{q.OffsetAt(least), q.OffsetAt(most)}
	if first, _ := log.Range(); least < first {
		q.start.Least = 0
	}
	q.end = Span{q.OffsetAt(max(x.shownThen, least)), q.OffsetAt(x.to)}
	if q.start.Least == 0 && x.shownThen <= most && most > 0 {
		q.end.Least = 0
	}
	q.stored = Span{q.OffsetAt(x.from), q.OffsetAt(end)}
	if topic != setup.Topic { // nobody deletes that one
		floors := x.numbers(promise.FloorRow(key), 0)
		q.start.Least = max(q.start.Least, min(slices.Min(floors), q.end.Least))
		q.start.Most = max(q.start.Most, min(slices.Max(floors), q.end.Most))
	}
	if x.harmed() { // the log may have lost its oldest segments
		q.start = Span{0, q.end.Most}
	}
	return q
}

// ends demands the end of a queue as consumers see it. The message in front of it counts as delivered.
func (x *Exchange) ends(what string, q queue, got int64) {
	x.Within(what, got, q.end)
	if last, found := q.At(got - 1); found && q.end.Has(got) {
		x.shows(last)
	}
}

// shows notes that the broker takes a message for confirmed.
func (x *Exchange) shows(m promise.Message) {
	fresh := x.world.Now() == x.Answered && x.changesThen == x.broker.changes
	if m.End <= x.broker.shown || !fresh {
		return
	}
	x.broker.show(m.End, x.Answered)
	if raw := x.log().Raw(m.At); raw != nil && !x.harmed() {
		x.judge.Ledger.Served(x.group(), x.truth.ID(x.name), x.epoch, raw, x.Answered)
	}
}

// storeTimes lists the store times of the messages in a span of offsets. It has absent if one of them may be missing.
func (q queue) storeTimes(offsets Span, absent int64) (all []int64) {
	for offset := offsets.Least; offset <= offsets.Most; offset++ {
		m, found := q.At(offset)
		if found {
			all = append(all, m.Stored)
		}
		if !found || m.Skipped || offset < q.start.Most || offset >= q.end.Least {
			all = append(all, absent)
		}
	}
	return slices.Compact(all)
}

func allowsQueueEnd(x *Exchange, h *wire.QueueOffsetRequest) {
	got, ok := Header[wire.OffsetResponse](x)
	if !ok {
		return
	}
	q := x.queue(h.Topic, h.QueueID)
	if h.Uncommitted {
		x.readTables = true // the broker counts what it has yet to write
		x.Within("the end", got.Offset, q.stored)
		return
	}
	if asked := (askedQueue{x.id.session, h.Topic, h.QueueID}); x.broker.toldNone[asked] {
		delete(x.broker.toldNone, asked)
		q.end.Least = q.start.Least // a consumer that chooses the end is told its group's start (Q7)
	}
	x.ends("the end", q, got.Offset)
}

// askedQueue is a queue on one connection.
type askedQueue struct {
	session node.SessionID
	topic   string
	id      int32
}

func (x *Exchange) noteNoOffset(h *wire.QueryOffsetRequest) {
	if x.Answer.Head.Code != wire.CodeQueryNotFound || h.KeepUnset {
		return
	}
	// Only a client that has subscribed by itself gives its subscription a version. A proxy may have named it in the query.
	_, members := x.consumers(h.ConsumerGroup)
	subscribed := func(r *membership) bool {
		return r.subscription(h.Topic) != nil && r.subscription(h.Topic).SubVersion > 0
	}
	if !slices.ContainsFunc(members, subscribed) && x.Request.Member() == nil {
		return
	}
	if x.broker.toldNone == nil {
		x.broker.toldNone = map[askedQueue]bool{}
	}
	x.broker.toldNone[askedQueue{x.id.session, strings.Clone(h.Topic), h.QueueID}] = true
}

func allowsQueueStart(x *Exchange, h *wire.QueueOffsetRequest) {
	if got, ok := Header[wire.OffsetResponse](x); ok {
		x.Within("the start", got.Offset, x.queue(h.Topic, h.QueueID).start)
	}
}

func allowsEarliestTime(x *Exchange, h *wire.QueueOffsetRequest) {
	got, ok := Header[wire.TimestampResponse](x)
	if !ok {
		return
	}
	q := x.queue(h.Topic, h.QueueID)
	offsets := q.start
	for m, _ := q.At(offsets.Most); m.Skipped; m, _ = q.At(offsets.Most) {
		offsets.Most++
	}
	OneOf(x, "the time", got.Timestamp, q.storeTimes(offsets, -1)...)
}

func allowsSearch(x *Exchange, h *wire.SearchOffsetRequest) {
	upper := strings.EqualFold(h.BoundaryType, "UPPER")
	unknown := !upper && h.BoundaryType != "" && !strings.EqualFold(h.BoundaryType, "LOWER")
	x.RefusesIf(Known(unknown), wire.CodeInvalidParameter, "there is no such boundary type")
	x.refusesLiteTopic()
	got, ok := Header[wire.OffsetResponse](x)
	if !ok {
		return
	}
	q := x.queue(h.Topic, h.QueueID)
	if !upper {
		x.Within("the offset", got.Offset, q.firstFrom(h.Timestamp))
		return
	}
	after := q.firstFrom(min(h.Timestamp, math.MaxInt64-1) + 1)
	allowed := Span{max(after.Least-1, q.start.Least), max(after.Most-1, q.start.Most)}
	if m, stored := q.At(after.Most); stored && m.Stored <= h.Timestamp { // it is not confirmed yet
		allowed.Most = after.Most
	}
	x.Within("the offset", got.Offset, allowed)
}

// firstFrom is the first offset whose message was stored at a time or later, or else the end. Where a step of the
// clock has put store times out of order, a search may find any place at which they cross that time.
func (q queue) firstFrom(millis int64) Span {
	first, last := q.end.Most, q.start.Least
	for _, m := range q.Messages {
		switch {
		case m.Offset < q.start.Least || m.Offset >= q.end.Most:
		case m.Skipped:
			first, last = min(first, m.Offset), m.Offset+1
		case m.Stored >= millis:
			first = min(first, m.Offset)
		default:
			last = m.Offset + 1
		}
	}
	if len(q.Messages) == 0 || q.Messages[0].Offset > q.start.Least {
		first = q.start.Least
	}
	if next, stored := q.At(q.end.Most); stored && next.Stored < millis {
		last = q.end.Most
	}
	return Span{min(first, q.end.Least), max(last, q.start.Most)}
}

func (d *Draw) log() *promise.Log { return d.promises.Log(d.Node) }

// queue draws mostly a queue with messages, and sometimes one that no topic has.
func (d *Draw) queue() (promise.QueueKey, promise.Queue) {
	log := d.log()
	key := promise.QueueKey{Topic: setup.Topic, ID: int32(d.around(0, int64(d.setup.Queues)-1))}
	others := slices.DeleteFunc(log.Queues(), func(k promise.QueueKey) bool { return k.Topic == setup.Topic || isInternal(k.Topic) })
	switch {
	case len(others) > 0 && d.Rnd.Chance(1, 3):
		key = setup.Pick(d.Rnd, others...)
	case d.Rnd.Chance(1, 16):
		key.Topic = absentTopic
	}
	return key, log.Queue(key)
}

// absentTopic is never created.
const absentTopic = "DrillAbsent"

func isInternal(topic string) bool { return strings.HasPrefix(strings.ToLower(topic), "rmq_sys_") }

// offset draws an offset from the boundaries of a queue.
func (d *Draw) offset(q promise.Queue) int64 {
	first, end := d.log().Range()
	if p := d.processes[d.Node]; p != nil && len(p.broker.expiries) > 0 {
		first = p.broker.expiries[len(p.broker.expiries)-1].first
	}
	return d.around(q.OffsetAt(first), q.OffsetAt(end)-int64(d.Rnd.Intn(2)))
}

// time draws the store time of a message, or a time next to it.
func (d *Draw) time(q promise.Queue) int64 {
	m, found := q.At(d.offset(q))
	if !found {
		return setup.Pick[int64](d.Rnd, 0, d.world.WallMillis(d.Node), math.MaxInt64)
	}
	return m.Stored + d.Rnd.Between(-1, 1)
}

func drawQueueOffset(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		k, _ := d.queue()
		return ask(code, wire.QueueOffsetRequest{Topic: k.Topic, QueueID: k.ID, Uncommitted: code == wire.ReqGetMaxOffset && d.Rnd.Chance(1, 4)})
	}
}

func drawSearch(d *Draw) wire.Frame {
	k, q := d.queue()
	boundary := setup.Pick(d.Rnd, "", "", "", "LOWER", "UPPER", "upper", "UPPER", "MIDDLE")
	return ask(wire.ReqSearchOffset, wire.SearchOffsetRequest{Topic: k.Topic, QueueID: k.ID, Timestamp: d.time(q), BoundaryType: boundary})
}
