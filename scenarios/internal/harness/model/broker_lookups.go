package model

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// messageAt finds the message that begins at an offset of the log.
func (x *Exchange) messageAt(offset int64) (k promise.QueueKey, m promise.Message, found bool) {
	log := x.log()
	for _, k := range log.Queues() {
		all := log.Queue(k).Messages
		if i, found := slices.BinarySearchFunc(all, offset, func(m promise.Message, at int64) int { return cmp.Compare(int64(m.At), at) }); found {
			return k, all[i], true
		}
	}
	return k, m, false
}

// visible is the fact that consumers may see a message.
func (q queue) visible(m promise.Message) Fact {
	return Fact{q.start.Least <= m.Offset && m.Offset < q.end.Most, q.start.Most <= m.Offset && m.Offset < q.end.Least}
}

// readable is the fact that a message which a client may see begins at an offset of the log.
func (x *Exchange) readable(offset int64) Fact {
	k, m, found := x.messageAt(offset)
	switch {
	case !found:
		return Maybe(x.harmed() || !x.steady)
	case isInternal(k.Topic) || m.Skipped:
		return Maybe(true)
	}
	return x.queue(k.Topic, k.ID).visible(m)
}

func allowsView(x *Exchange, h *wire.ViewMessageRequest) {
	x.RefusesIf(x.readable(h.Offset).Not(), wire.CodeSystemError, "no confirmed message begins there")
	if !x.Succeeded() {
		return
	}
	records, raw := x.records()
	Is(x, "the number of messages", len(records), 1)
	for i := range records {
		rec := &records[i]
		Is(x, "the message's place", int64(rec.Log), h.Offset)
		x.serves(x.queue(string(rec.Topic), rec.Queue), rec, raw[i], nil)
	}
}

// hasKey says whether a query finds a record. One by unique key may also match the other keys.
func hasKey(rec *checker.Record, h *wire.QueryMessageRequest) Fact {
	if rec.StoreMillis < h.BeginTimestamp || rec.StoreMillis > h.EndTimestamp || rec.Skipped {
		return Known(false)
	}
	unique, listed := string(rec.Property("UNIQ_KEY")) == h.Key, slices.Contains(strings.Fields(string(rec.Property("KEYS"))), h.Key)
	return Fact{unique || listed, unique || listed && !h.Unique}
}

// hasUnconfirmedKey reports a message with the key of a query that the broker need not have shown yet.
func (x *Exchange) hasUnconfirmedKey(h *wire.QueryMessageRequest) bool {
	x.readTables = true // It may not be on the disk yet.
	keyed := func(m promise.Message) bool {
		rec, ok := x.record(m)
		return ok && hasKey(&rec, h).Ever
	}
	for id := range slices.Max(append(each(x.topic(h.Topic), readQueues), 0)) {
		if anyFrom(x.log().Queue(promise.QueueKey{Topic: h.Topic, ID: id}), x.shownThen, keyed) {
			return true
		}
	}
	return false
}

// anyFrom reports whether a queue has a matching message at a log offset or behind it.
func anyFrom(q promise.Queue, from ha.LogOffset, match func(promise.Message) bool) bool {
	return slices.ContainsFunc(q.Messages, func(m promise.Message) bool { return m.At >= from && match(m) })
}

// allowsKeyQuery also judges the query for delayed and half messages.
func allowsKeyQuery(x *Exchange, h *wire.QueryMessageRequest) {
	const uniqueKeyMatches = 32
	indexType, _ := x.Request.Head.Ext.Get("indexType")
	h.Unique = h.Unique || indexType == "U"
	if h.Unique {
		h.MaxNum = uniqueKeyMatches
	}
	illegal := !x.options().MessageIndexEnable || h.Key == "" || h.MaxNum <= 0 || !isTopicName(h.Topic)
	x.RefusesIf(Known(illegal), wire.CodeSystemError, "the query is illegal, or there is no index")
	x.RefusesIf(Known(h.Topic == storage.MetaTopic || h.Topic == storage.PendingTopic), wire.CodeNoPermission, "the topic is internal")
	incomplete := strings.HasPrefix(x.Answer.Head.Remark, wire.RemarkQueryIncomplete)
	x.RefusesIf(Maybe(incomplete && (!x.AllCalm(x.Asked) || x.harmed() || x.setup.LoadPercent > 0 || x.hasUnconfirmedKey(h)) || !x.writable), wire.CodeServiceNotAvailable, "")
	if x.Answer.Head.Code == wire.CodeQueryNotFound && !x.ledEver {
		x.Wrong("only a master knows that there is no such message")
	}
	if x.Answer.Head.Code != wire.CodeQueryNotFound && !x.Succeeded() {
		return
	}
	topic, pending := h.Topic, x.Request.Head.Code == wire.ReqQueryPending
	if pending {
		topic = storage.PendingTopic
	}
	matches := func(rec *checker.Record) Fact {
		return hasKey(rec, h).And(Known(string(rec.Topic) == topic && (!pending || string(rec.Property(storage.PropRealTopic)) == h.Topic)))
	}
	records, raw := x.records()
	Is(x, "the presence of messages", len(records) > 0, x.Answer.Head.Code == wire.CodeSuccess)
	x.Within("the number of messages", int64(len(records)), Span{0, int64(h.MaxNum)})
	var got []ha.LogOffset
	for i := range records {
		rec := &records[i]
		got = append(got, rec.Log)
		x.serves(x.queue(topic, rec.Queue), rec, raw[i], nil)
		x.tells("the match of the message "+keyOf(rec), true, matches(rec))
	}
	most := int(h.MaxNum)
	for _, o := range x.settings() {
		most = min(most, o.MaxMsgsNumBatch)
	}
	var owed []ha.LogOffset
	if len(records) < most && !incomplete && !x.harmed() {
		owed = x.matching(topic, matches)
	}
	Lists(x, "the list of the messages' places", got, owed, got)
	if pending {
		x.showsPendingStates(records)
	} else if x.Answer.Head.Code == wire.CodeSuccess {
		head, _ := Header[wire.QueryMessageResponse](x)
		x.Within("the index's time", head.IndexLastUpdateTimestamp, x.wall())
		x.isBoundary("the index's offset", ha.LogOffset(head.IndexLastUpdatePhyOffset))
		x.Within("the index's offset", head.IndexLastUpdatePhyOffset, Span{int64(x.shownThen), int64(x.to) + x.setup.SegmentBytes})
	}
}

// matching lists the places of a topic's visible messages that surely match.
func (x *Exchange) matching(topic string, matches func(*checker.Record) Fact) (all []ha.LogOffset) {
	for _, k := range x.log().Queues() {
		if k.Topic != topic {
			continue
		}
		q := x.queue(k.Topic, k.ID)
		for _, m := range q.Messages {
			if rec, ok := x.record(m); ok && q.visible(m).Always && matches(&rec).Always {
				all = append(all, m.At)
			}
		}
	}
	return all
}

// showsPendingStates demands "ended" for just those records that the log has released.
func (x *Exchange) showsPendingStates(records []checker.Record) {
	if len(records) == 0 {
		return
	}
	head, _ := Header[wire.QueryPendingResponse](x)
	states := promise.FromJSON[[]wire.PendingState](head.States)
	Is(x, "the number of states", len(states), len(records))
	for i, state := range states[:min(len(states), len(records))] {
		x.tells("the end of "+keyOf(&records[i]), state.Reason == wire.PendingEnded, x.released(records[i].Queue, records[i].QueueOffset))
	}
}

// released is the fact that a pending message has ended.
func (x *Exchange) released(queue int32, offset int64) Fact {
	log := x.tables()
	first, _ := log.Range()
	c, ended := log.Released(queue, offset)
	// A discarded transaction can still be decided. A message may also have ended in a part of the log that has expired.
	return Fact{ended || first > 0 || !x.writable, ended && c.At < x.from && !strings.HasPrefix(c.Value, discardedTopic)}
}

func allowsQueuePage(x *Exchange, h *wire.ConsumeQueueRequest) {
	q, topic := x.queue(h.Topic, h.QueueID), x.topic(h.Topic)
	unlisted := Holds(topic, func(t *wire.TopicConfig) bool { return t == nil || h.QueueID < 0 || h.QueueID >= t.ReadQueueNums })
	x.RefusesIf(absent(topic).Or(unlisted.And(Fact{q.stored.Least == 0, q.stored.Most == 0})), wire.CodeSystemError, "there is no such queue")
	x.RefusesIf(Maybe(q.start.Least < q.start.Most), wire.CodeSystemError, "") // retention has overtaken the read
	outside := Fact{h.Index < q.start.Most || h.Index > q.end.Least, h.Index < q.start.Least || h.Index > q.end.Most}
	x.RefusesIf(outside.Or(Known(h.Count < 0)), wire.CodeInvalidParameter, "the index is outside the queue")
	got, ok := Body[wire.ConsumeQueuePage](x)
	if !ok {
		return
	}
	x.Within("the first index", got.MinIndex, q.start)
	x.ends("the last index", q, got.MaxIndex)
	x.showsSubscription(h.ConsumerGroup, h.Topic, got.Subscription)
	selects := func(*checker.Record) Fact { return Known(false) }
	if s := got.Subscription; s != nil {
		selects = parseFilter(s.ExpressionType, s.SubString).selects
	}
	var owed []promise.Message
	for offset := h.Index; offset < min(h.Index+int64(h.Count), got.MaxIndex); offset++ {
		m, _ := q.At(offset)
		owed = append(owed, m)
	}
	if x.SkipIf(slices.ContainsFunc(owed, func(m promise.Message) bool { return m.Skipped })) {
		return
	}
	Is(x, "the number of entries", len(got.Entries), len(owed))
	for i, e := range got.Entries[:min(len(got.Entries), len(owed))] {
		if rec, ok := x.record(owed[i]); ok {
			tag := int64(javaHash(string(rec.Property("TAGS"))))
			Is(x, "an entry", e, wire.ConsumeQueueEntry{Matches: e.Matches, LogOffset: int64(rec.Log), Size: int32(rec.Size), TagHash: tag})
			x.tells("the match of an entry", e.Matches, selects(&rec))
		}
	}
}

// logOffset draws the place of a message, or one next to it, or the log's end.
func (d *Draw) logOffset() int64 {
	_, q := d.queue()
	m, found := q.At(d.offset(q))
	if !found {
		_, end := d.log().Range()
		return setup.Pick(d.Rnd, -1, int64(end), math.MaxInt64)
	}
	return int64(m.At) + rarely[int64](d, 0, -1, 1)
}

func drawView(d *Draw) wire.Frame {
	return ask(wire.ReqViewMessage, wire.ViewMessageRequest{Topic: setup.Topic, Offset: d.logOffset()})
}

func drawKeyQuery(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		k, q := d.queue()
		if code == wire.ReqQueryPending {
			k = promise.QueueKey{Topic: storage.PendingTopic, ID: setup.Pick[int32](d.Rnd, storage.TimerQueue, storage.HalfQueue)}
			q = d.log().Queue(k)
		}
		h := wire.QueryMessageRequest{
			Topic: setup.Topic, Key: rarely(d, "never-sent", ""), MaxNum: rarely[int32](d, 8, 0, 1), EndTimestamp: math.MaxInt64, Unique: d.Rnd.Chance(1, 3),
		}
		if m, found := q.At(d.offset(q)); found {
			rec, _ := checker.ParseRecord(d.log().Raw(m.At)) // an expired one has no key
			h.Topic = cmp.Or(string(rec.Property(storage.PropRealTopic)), k.Topic)
			h.Key = setup.Pick(d.Rnd, keyOf(&rec), string(rec.Property("UNIQ_KEY")))
			h.BeginTimestamp, h.EndTimestamp = rarely(d, 0, m.Stored, m.Stored+1), rarely(d, h.EndTimestamp, m.Stored, m.Stored-1)
		}
		return ask(code, h)
	}
}

func drawQueuePage(d *Draw) wire.Frame {
	k, q := d.queue()
	group, _ := d.subscription()
	return ask(wire.ReqQueryConsumeQueue, wire.ConsumeQueueRequest{
		Topic: k.Topic, QueueID: k.ID, Index: d.offset(q), Count: int32(d.around(0, 3)), ConsumerGroup: setup.Pick(d.Rnd, group, d.ownGroup()),
	})
}
