package model

import (
	"bytes"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

func notePull(x *Exchange) {
	h, err := x.Request.PullRequest()
	if err != nil {
		return
	}
	if h.SysFlag&wire.PullSubscription != 0 && !parseFilter(h.ExpressionType, h.Subscription).illegal {
		x.noteFilter(h.ConsumerGroup, h.Topic, h.ExpressionType, h.Subscription)
	}
	reading := x.reading(h.ConsumerGroup, h.Topic)
	reading.asks = reading.asks || h.SysFlag&wire.PullSubscription != 0
	reading.positioned = true
	reading.pulledTo = max(reading.pulledTo, h.QueueOffset)
	if h.SysFlag&wire.PullCommitOffset != 0 {
		x.commitArrives(h.ConsumerGroup, h.Topic, h.QueueID, h.CommitOffset, true)
	}
}

// refusesReader names the refusals that pulls and pops share.
func (x *Exchange) refusesReader(groupName, topicName string, queue int32) {
	group, topic := x.usableGroup(groupName), x.topic(topicName)
	x.RefusesIf(absent(group), wire.CodeGroupNotExist, "the group does not exist")
	x.RefusesIf(absent(topic), wire.CodeTopicNotExist, "the topic does not exist")
	forbidden := x.setting(func(o *broker.Options) bool { return o.BrokerPermission&wire.PermRead == 0 }).
		Or(Holds(group, func(g *wire.SubscriptionGroupConfig) bool { return g != nil && !g.ConsumeEnable })).
		Or(Holds(topic, func(t *wire.TopicConfig) bool { return t != nil && t.Perm&wire.PermRead == 0 }))
	x.RefusesIf(forbidden, wire.CodeNoPermission, "reading is forbidden")
	beyond := Holds(topic, func(t *wire.TopicConfig) bool { return t != nil && queue >= t.ReadQueueNums })
	x.RefusesIf(beyond, wire.CodeInvalidParameter, "the topic has no such queue")
}

// pull is a pull and its answer.
type pull struct {
	*Exchange
	wire.PullRequest
	got    wire.PullResponse
	queue  queue
	filter filter
	// sole says that the group has only ever had this filter. ofTool says that the pull is no member's.
	sole, ofTool bool
}

func allowsPull(x *Exchange) {
	h, err := x.Request.PullRequest()
	if err != nil {
		x.refusesMalformed()
		return
	}
	p := &pull{Exchange: x, PullRequest: h}
	p.filter, p.sole = x.reading(h.ConsumerGroup, h.Topic).soleFilter()
	p.refusals()
	switch x.Answer.Head.Code {
	case wire.CodeSuccess, wire.CodePullNotFound, wire.CodePullRetryImmediately, wire.CodePullOffsetMoved:
	default:
		x.Succeeded()
		return
	}
	if p.got, err = x.Answer.PullResponse(); err != nil {
		x.Wrong("its header does not decode: %v", err)
		return
	}
	p.queue = x.queue(h.Topic, h.QueueID)
	p.header()
	switch x.Answer.Head.Code {
	case wire.CodeSuccess:
		p.found()
	case wire.CodePullNotFound:
		p.foundNothing()
	case wire.CodePullRetryImmediately:
		p.matchedNothing()
	default:
		p.moved()
	}
}

func (p *pull) refusals() {
	p.refusesReader(p.ConsumerGroup, p.Topic, p.QueueID)
	p.RefusesIf(Known(p.QueueID < 0), wire.CodeInvalidParameter, "the queue is negative")
	p.refusesLiteTopic()
	slaveReads := p.setting(func(o *broker.Options) bool { return o.SlaveReadEnable })
	p.RefusesIf(p.leads().Or(slaveReads).Not(), wire.CodeSystemBusy, "only the master serves pulls")
	must, may := p.consumers(p.ConsumerGroup)
	own := func(r *membership) bool { return r.session == p.id.session }
	p.ofTool = !slices.ContainsFunc(may, own) && p.Request.Member() == nil && p.SysFlag&wire.PullSubscription != 0 && p.SubVersion == 0
	// A master that cannot tell where a member has begun lets it ask again.
	p.RefusesIf(Maybe(!p.ofTool && (!p.writable || !p.AllCalm(p.Asked))), wire.CodeSystemError, "")
	if p.SysFlag&wire.PullSubscription != 0 {
		p.filter = parseFilter(p.ExpressionType, p.Subscription)
		p.refusesFilter(p.filter)
		return
	}
	subscribes := func(r *membership) bool { return r.subscription(p.Topic) != nil }
	unsubscribed := Fact{!slices.ContainsFunc(must, subscribes), !slices.ContainsFunc(may, subscribes)}
	p.RefusesIf(unsubscribed, wire.CodeSubscriptionNotExist, "no member subscribes the topic")
	current := func(r *membership) bool {
		return own(r) && subscribes(r) && r.subscription(p.Topic).SubVersion >= p.SubVersion && !p.broker.clients.displaced(r)
	}
	alone := len(slices.DeleteFunc(slices.Clone(may), func(r *membership) bool { return !own(r) })) == 1
	p.RefusesIf(Maybe(!alone || !slices.ContainsFunc(must, current)), wire.CodeSubscriptionNotLatest, "")
	barred := Holds(p.usableGroup(p.ConsumerGroup), func(g *wire.SubscriptionGroupConfig) bool { return g != nil && !g.ConsumeBroadcastEnable })
	past := p.broker.clients.where(func(r *membership) bool { return r.GroupName == p.ConsumerGroup })
	p.RefusesIf(Maybe(barred.Ever && slices.ContainsFunc(past, (*membership).broadcasts)), wire.CodeNoPermission, "")
	p.RefusesIf(Maybe(p.filter.sql && !p.setting(hasPropertyFilter).Always), wire.CodeSystemError, "")
}

func (p *pull) header() {
	p.Within("minOffset", p.got.MinOffset, p.queue.start)
	p.ends("maxOffset", p.queue, p.got.MaxOffset)
	Is(p.Exchange, "offsetDelta", p.got.OffsetDelta, 0)
	Is(p.Exchange, "forbiddenType", p.got.ForbiddenType, 0)
	group, next := p.usableGroup(p.ConsumerGroup), []int64{0}
	among(p.Exchange, "topicSysFlag", p.got.TopicSysFlag, each(p.topic(p.Topic), func(t *wire.TopicConfig) int32 { return t.TopicSysFlag })...)
	among(p.Exchange, "groupSysFlag", p.got.GroupSysFlag, each(group, func(g *wire.SubscriptionGroupConfig) int32 { return g.GroupSysFlag })...)
	if p.setting(func(o *broker.Options) bool { return o.SlaveReadEnable }).Ever {
		for _, g := range present(group) {
			next = append(next, g.BrokerID, g.WhichBrokerWhenConsumeSlowly)
		}
	}
	among(p.Exchange, "the broker to ask next", p.got.SuggestWhichBrokerID, next...)
	if p.Answer.Head.Code != wire.CodeSuccess {
		Is(p.Exchange, "the size of the body", len(p.Answer.Body), 0)
	}
}

// records splits the body of an answer.
func (x *Exchange) records() (all []checker.Record, raw [][]byte) {
	for rest := x.Answer.Body; len(rest) > 0; {
		rec, err := checker.ParseRecord(rest)
		if err != nil {
			x.Wrong("its body has no message at byte %d: %v", len(x.Answer.Body)-len(rest), err)
			break
		}
		all, raw, rest = append(all, rec), append(raw, rest[:rec.Size]), rest[rec.Size:]
	}
	return all, raw
}

// serves demands that a record of the answer is the confirmed message at its place in a queue. alter makes
// of the stored record what the request may get.
func (x *Exchange) serves(q queue, rec *checker.Record, raw []byte, alter func(stored []byte) []byte) {
	m, found := q.At(rec.QueueOffset)
	if !found || m.At != rec.Log || m.Offset >= q.end.Most || m.Offset < q.start.Least {
		x.Wrong("it has a message with offset %d at %d, and the queue has none that consumers may see", rec.QueueOffset, rec.Log)
		return
	}
	stored := x.log().Raw(m.At)
	if stored != nil && !bytes.Equal(raw, stored) && !bytes.Equal(raw, x.judge.Forged) && (alter == nil || !bytes.Equal(raw, alter(stored))) {
		x.Wrong("the message with offset %d differs from the stored one", m.Offset)
	}
	if x.Request.Head.Code != wire.ReqPop { // its record may follow the message's by far
		x.shows(m)
	}
}

func (p *pull) found() {
	records, raw := p.records()
	p.Within("the number of messages", int64(len(records)), Span{1, int64(max(p.MaxMsgNums, 1))})
	if p.MaxMsgBytes > 0 && len(records) > 1 {
		p.Within("the size of the body", int64(len(p.Answer.Body)), Span{0, int64(p.MaxMsgBytes)})
	}
	next := p.QueueOffset
	for i := range records {
		rec := &records[i]
		p.Within("the offset of a message", rec.QueueOffset, Span{next, p.got.MaxOffset - 1})
		p.serves(p.queue, rec, raw[i], p.withOwnHost)
		p.passesOver(next, rec.QueueOffset)
		// A pull whose subscription is not current gets every message, and its client compares the tags.
		if p.SysFlag&wire.PullSubscription != 0 && !p.filter.selects(rec).Ever {
			p.Wrong("the filter rejects the message with offset %d", rec.QueueOffset)
		}
		next = rec.QueueOffset + 1
	}
	p.Within("nextBeginOffset", p.got.NextBeginOffset, Span{next, p.got.MaxOffset})
	p.passesOver(next, p.got.NextBeginOffset)
	if p.world.Now() == p.Answered && p.Topic == setup.Topic {
		p.broker.traffic.pulled[p.ConsumerGroup] += int64(len(records))
	}
}

// withOwnHost names this broker in a record, for the clients that send failed messages back to the store host.
func (p *pull) withOwnHost(stored []byte) []byte {
	if c := wire.ClientOf(&p.Request.Head); c.SendsBackToStoreHost || c.OrderlySendsBackToStoreHost {
		if served, damage := storage.DecodeRecord(firstRecord(p.Answer.Body)); damage == "" {
			return storage.WithStoreHost(stored, served.StoreHost())
		}
	}
	return stored
}

func firstRecord(body []byte) []byte {
	rec, _ := checker.ParseRecord(body) // an error leaves the size 0
	return body[:rec.Size]
}

// record decodes a stored message. It fails if retention has deleted it.
func (x *Exchange) record(m promise.Message) (rec checker.Record, ok bool) {
	rec, err := checker.ParseRecord(x.log().Raw(m.At))
	return rec, err == nil
}

// passesOver demands that the filter rejects the messages from one offset up to another.
func (p *pull) passesOver(from, to int64) {
	for offset := from; offset < min(to, p.queue.end.Most) && p.sole; offset++ {
		m, _ := p.queue.At(offset)
		if rec, ok := p.record(m); ok && m.Offset == offset && offset >= p.queue.start.Most && p.filter.selects(&rec).Always && !p.harmed() {
			p.Wrong("it passes over the message %s with offset %d, which the filter selects", keyOf(&rec), offset)
			return
		}
	}
}

func keyOf(rec *checker.Record) string {
	if key := rec.Key(); key != "" {
		return key
	}
	return string(rec.Property("UNIQ_KEY"))
}

// mayDoubt reports whether a master may doubt the puller's position. It then holds the pull briefly, or moves it back.
// That needs a member, or a tail that a failover may have lost. Package position's search judges those rules.
func (p *pull) mayDoubt() bool { return !p.ofTool || p.mayDoubtAnybody() }

func (p *pull) mayDoubtAnybody() bool {
	return !p.sole || p.epoch != 1 || p.reading(p.ConsumerGroup, p.Topic).reset || p.world.Node(p.name).Life() > 1
}

// mayStall is mayDoubt for the answer "no new message". Inside its queue, an undisturbed first master gives that only
// to a Go member that awaits its heartbeat, and to a C++ member whose send-backs fail. The model follows neither state,
// so it allows a stall to every member of those two clients.
func (p *pull) mayStall() bool {
	c := wire.ClientOf(&p.Request.Head)
	outside := p.QueueOffset >= p.queue.stored.Least
	return p.mayDoubtAnybody() || !p.ofTool && (outside || c.ForgetsOtherOffsets || c.CommitsAfterFailedSendBack || !p.Calm(p.name, p.Asked))
}

func (p *pull) foundNothing() {
	Is(p.Exchange, "nextBeginOffset", p.got.NextBeginOffset, p.QueueOffset)
	waited, asked := time.Duration(p.Answered-p.Asked), time.Duration(p.SuspendTimeoutMillis)*time.Millisecond
	const shortestStall, longestStall = 100 * time.Millisecond, 2 * time.Second
	expiring := p.queue.start.Least < p.queue.start.Most
	stalls := (p.mayStall() || expiring) && (waited < longestStall || !p.Calm(p.name, p.Asked))
	switch {
	case stalls:
	case p.QueueOffset < p.got.MaxOffset: // No later fault or filter excuses that.
		p.atOnce(func() { p.Wrong("allowed is the message with offset %d", p.QueueOffset) })
	case !p.AllCalm(p.Asked): // a master moves nobody until other servers have confirmed that it has no successor (Q6)
	case p.QueueOffset > p.queue.stored.Most+unwrittenMessages && !p.mayDoubt() && p.writable:
		p.Wrong("allowed is only a move, because the queue ends at %d", p.queue.stored.Most)
	}
	longestHold := 30 * time.Second
	if stalls {
		longestHold = shortestStall
	}
	endsEarly := stalls && !p.ofTool // at its member's heartbeat
	endsEarly = endsEarly || p.reading(p.ConsumerGroup, p.Topic).resetEnds(p.Asked)
	holds := p.setting(func(o *broker.Options) bool { return o.LongPollingEnable }).Always && p.SysFlag&wire.PullSuspend != 0
	if holds && !endsEarly && !p.broker.limited && p.epoch != 0 && p.Calm(p.name, p.Asked) && !p.clockDisturbed() && waited < min(asked, longestHold)*8/10 {
		p.Wrong("the pull was held for %v, and has asked for %v", waited, asked)
	}
}

// unwrittenMessages bounds what a queue may have in memory alone, for a pull that is far beyond its end.
const unwrittenMessages = 500

func (p *pull) matchedNothing() {
	switch next := p.got.NextBeginOffset; {
	case next > p.QueueOffset:
		p.Within("nextBeginOffset", next, Span{p.QueueOffset, p.got.MaxOffset})
		p.passesOver(p.QueueOffset, next)
	case next < p.QueueOffset:
		p.goesBack()
	case p.epoch != 0 && p.sole && !p.guarded() && !p.mayBeRefiltered():
		p.Wrong("a master lets the consumer ask again at the same offset")
	}
}

// mayBeRefiltered reports whether a member may have changed its subscriptions during the pull, also those of another topic.
// The broker then ends all held pulls of the group, so that none passes a message over by an old filter.
func (p *pull) mayBeRefiltered() bool {
	past := p.broker.clients.where(func(r *membership) bool { return r.GroupName == p.ConsumerGroup && !r.producer })
	return slices.ContainsFunc(past, func(r *membership) bool {
		differs := func(o *membership) bool { return o != r && o.ClientID == r.ClientID }
		return r.heard >= p.Asked && slices.ContainsFunc(past, differs)
	})
}

// moved allows a move forward only to the queue's start or by a reset.
func (p *pull) moved() {
	next, q := p.got.NextBeginOffset, p.queue
	if p.ledEver && p.world.Now() == p.Answered && storesTarget(p.QueueOffset, next, p.offsetsOf(p.ConsumerGroup, p.Topic, p.QueueID)) {
		defer p.commitArrives(p.ConsumerGroup, p.Topic, p.QueueID, next, false) // It must not excuse this answer.
	}
	switch {
	case p.reading(p.ConsumerGroup, p.Topic).reset && p.wasResetTo(p.ConsumerGroup, p.Topic, p.QueueID, next):
	case !p.ledEver && (p.ofTool || next > p.QueueOffset):
		p.Wrong("a slave only moves a member back")
	case p.QueueOffset == -1 && (!p.sole || slices.Contains(p.offsetsOf(p.ConsumerGroup, p.Topic, p.QueueID).values, next)):
	case next > p.QueueOffset:
		p.Within("the offset to move forward to", next, q.start)
	case next == p.QueueOffset:
		p.Wrong("it moves the consumer to where it is")
	case p.QueueOffset > q.stored.Least:
		p.Within("the offset to move back to", next, Span{0, q.stored.Most})
	default:
		p.goesBack()
	}
}

// storesTarget reports a move whose target a master may commit as the group's first offset.
func storesTarget(from, to int64, stored offsets) bool { return to < from && stored.none().Ever }

// goesBack allows a move back from an offset inside the queue. Without a failover or another filter, it ends at the group's offset.
func (p *pull) goesBack() {
	stored := p.offsetsOf(p.ConsumerGroup, p.Topic, p.QueueID)
	switch {
	case !p.mayDoubt():
		p.Wrong("nothing explains a move back from an offset inside the queue")
	case p.sole && p.epoch == 1 && !stored.lowered && p.world.Node(p.name).Life() == 1 && !wire.ClientOf(&p.Request.Head).CommitsAfterFailedSendBack:
		p.Within("the offset to go back to", p.got.NextBeginOffset, Span{slices.Min(stored.values), p.QueueOffset})
	}
}

// readTopic draws a topic for the client's own groups, and one of its queues.
func (d *Draw) readTopic() (promise.QueueKey, promise.Queue) {
	k := promise.QueueKey{Topic: setup.Pick(d.Rnd, setup.Topic, ownTopics[0], d.ownTopic())}
	k.Topic, k.ID = rarely(d, k.Topic, absentTopic, wire.DLQPrefix+d.ownGroup()), rarely[int32](d, 0, -1, 1, 1, 2, int32(d.setup.Queues))
	return k, d.log().Queue(k)
}

func drawPull(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		group := rarely(d, d.ownGroup(), "a b", ownGroups[0], ownGroups[0])
		k, q := d.readTopic()
		h := wire.PullRequest{
			ConsumerGroup: group, Topic: k.Topic, QueueID: k.ID, QueueOffset: rarely(d, d.offset(q), 1<<40), MaxMsgNums: int32(d.Rnd.Intn(5)),
			MaxMsgBytes: setup.Pick[int32](d.Rnd, 0, 0, 1, 1000), SuspendTimeoutMillis: d.Rnd.Between(0, 400),
			SysFlag: setup.Pick(d.Rnd, 0, wire.PullSuspend),
		}
		if d.Rnd.Chance(1, 4) {
			d.Before = append(d.Before, askWithBody(wire.ReqHeartbeat, d.heartbeat(d.ownClient(), d.ownGroup())))
			return ask(code, h)
		}
		s := rarely(d, d.filterOf(group, k.Topic), d.illegalFilter(k.Topic))
		h.SysFlag, h.Subscription, h.ExpressionType = h.SysFlag|wire.PullSubscription, s.SubString, s.ExpressionType
		return ask(code, h)
	}
}
