package position

import (
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// logEnd is the end of the modelled log, and its confirm offset.
const logEnd ha.LogOffset = 1

// modelBroker is a broker with one old queue during one request. It implements all of Needs. No time passes.
type modelBroker struct {
	request
	tracker      *Tracker
	end, stored  int64
	subscription *metadata.Subscription
	elsewhere    smallOffset
}

// serve calls the tracker as packages consume and metadata do.
func (b *modelBroker) serve() answer {
	t, s, key := b.tracker, sessionOf(b.connection), keyOf(modelQueue)
	if b.at.noRoom {
		t.records.counts.pulled += maxFirstPulls
		defer func() { t.records.counts.pulled -= maxFirstPulls }()
	}
	var named *wire.Member
	if b.connection == formerMaster {
		named = new(b.sender.reader())
	}
	from, consumer := t.OriginOf(s, named, key), b.ConsumerOn(s, key)
	pull := &Pull{Origin: from, Queue: modelQueue, Offset: int64(b.offset), Progress: int64(b.progress), Habits: b.habits}
	switch b.kind {
	case pullRequest:
		v := b.pull(pull, consumer)
		if v.Action == Move {
			t.Moved(pull, v.Target, v.Reason)
		}
		return answerOf(v)
	case commitRequest:
		if v := t.Commit(s, modelQueue, int64(b.offset), b.habits); v.Action != Stall {
			b.StoreOffset(from, modelQueue, v.Target)
		}
	case toolCommit:
		b.StoreOffset(from, modelQueue, int64(b.offset))
	case queryRequest:
		return answerOf(t.Query(&Query{Session: s, Named: named, Queue: modelQueue, Habits: b.habits}))
	case endRequest:
		t.Begins(s, modelQueue.Topic, modelQueue.Queue)
		fallthrough
	case endChosen:
		return answer{target: int8(t.AsksForEnd(s, modelQueue.Topic, modelQueue.Queue))}
	case firstHeartbeat:
		t.Joined(s, key.Group, consumer.FromLast)
		fallthrough
	case laterHeartbeat:
		v := t.Subscribe(key, &consumer)
		return answer{sole: v.Sole, unstored: v.Unstored}
	case peersAnswer:
		t.CloseStart(key, true, &metadata.Start{Log: logEnd, Offsets: []int64{int64(b.elsewhere.offset)}})
	case missedMessage:
		t.StartInOrder(pull, int64(b.offset))
	case refusedSendBack:
		t.SendBackFailed(modelQueue, int64(b.offset))
	case sessionEnd:
		t.SessionDown(s)
	case promotionNotice:
		t.RoleChanged()
		t.Promoted(t.now(), b.promotion)
	}
	return answer{}
}

// pull serves at most one message.
func (b *modelBroker) pull(p *Pull, c Consumer) Verdict {
	t := b.tracker
	a := Arrival{Consumer: c, Commits: b.commits, CommitOffset: int64(b.commitOffset), OwnSubscription: b.ownSubscription, GoClient: b.goClient}
	a.Versioned = true
	v := t.Pull(p, &a)
	switch {
	case v.Action != Pass:
	case p.Offset < b.end:
		t.Served(p, p.Offset+1)
	case p.Offset == b.end && !b.unanswered:
		t.FoundNothing(p)
	case p.Offset > b.end && b.IsMaster():
		return t.BeyondEnd(p)
	}
	return v
}

func answerOf(v Verdict) answer {
	a := answer{action: v.Action, target: int8(v.Target), inOrder: v.Replay.InOrder}
	for _, f := range v.Replay.Except {
		a.except[filterIndex(f.Digest)] = true
	}
	return a
}

// Tables

func (b *modelBroker) Topic(string) (wire.TopicConfig, bool) {
	return wire.TopicConfig{ReadQueueNums: 1}, true
}

func (b *modelBroker) Committed(metadata.OffsetKey, int32) int64                  { return b.stored }
func (b *modelBroker) Logged(metadata.OffsetKey, int32) int64                     { return b.stored }
func (b *modelBroker) StartOfUnreadable(metadata.OffsetKey, int32) int64          { return metadata.NoOffset }
func (b *modelBroker) Subscription(metadata.OffsetKey) *metadata.Subscription     { return b.subscription }
func (b *modelBroker) SubscriptionCount() int                                     { return 1 }
func (b *modelBroker) HasRoomFor(metadata.OffsetKey, metadata.Filter, int32) bool { return true }
func (b *modelBroker) StoreSubscriptions(node.Now) bool                           { return true }

func (b *modelBroker) Redirect(node.Now, metadata.GroupQueue, int64) (int64, bool) { return 0, false }

func (b *modelBroker) CheckCommit(_ metadata.OffsetKey, _ int32, offset int64) *replog.Refusal {
	if offset < 0 || offset > b.end {
		return &replog.Refusal{Code: wire.CodeInvalidParameter}
	}
	return nil
}

func (b *modelBroker) StartOf(metadata.OffsetKey, int32) int64 {
	if q := b.subscription.Queue(0); q.HasStart || b.subscription != nil && b.subscription.Started > 0 {
		return q.Start
	}
	return metadata.NoOffset
}

func (b *modelBroker) HasStarted(k metadata.OffsetKey) bool {
	return b.stored != metadata.NoOffset || b.StartOf(k, 0) != metadata.NoOffset
}

func (b *modelBroker) LatestStart(k metadata.OffsetKey, id int32) int64 { return b.StartOf(k, id) }
func (b *modelBroker) LocateStart(metadata.OffsetKey) bool              { return true }
func (b *modelBroker) HasRoomForStart(metadata.OffsetKey, int32) bool   { return true }

func (b *modelBroker) FixStart(k metadata.OffsetKey, start metadata.Start) {
	if q := b.subscription.Queue(0); start.Offsets[0] > 0 {
		q.Start, q.HasStart = start.Offsets[0], true
		b.SetQueueState(k, 0, q)
	}
	sub := b.edit()
	sub.Started = start.Log
	sub.End = 0
}

func (b *modelBroker) SetFilters(_ metadata.OffsetKey, filters []metadata.Filter) {
	sub := b.edit()
	sub.Filters = filters
	sub.End = 0
}

func (b *modelBroker) SetQueueState(_ metadata.OffsetKey, _ int32, q metadata.QueueState) {
	b.edit().Queues = []metadata.QueueState{q}
}

func (b *modelBroker) edit() *metadata.Subscription {
	if b.subscription == nil {
		b.subscription = &metadata.Subscription{}
	}
	return b.subscription
}

// Log

func (b *modelBroker) IsMaster() bool        { return !b.at.slave }
func (b *modelBroker) Leads(node.Time) bool  { return !b.at.slave && !b.at.leaseEnded }
func (b *modelBroker) Unproven() bool        { return false }
func (b *modelBroker) Min() ha.LogOffset     { return 0 }
func (b *modelBroker) Confirm() ha.LogOffset { return logEnd }
func (b *modelBroker) End() ha.LogOffset     { return logEnd }

// Broker

func (b *modelBroker) Now() node.Now                       { return node.Now{Mono: 1} }
func (b *modelBroker) IsCurrent() bool                     { return !b.at.notCurrent }
func (b *modelBroker) Bounds(string, int32) Bounds         { return Bounds{Visible: b.end, End: b.end} }
func (b *modelBroker) BeginningExpired(string, int32) bool { return true }
func (b *modelBroker) Ordered(metadata.GroupQueue) bool    { return b.at.ordered }
func (b *modelBroker) Emit(event.Event)                    {}
func (b *modelBroker) FilterLeftOut(string)                {}

func (b *modelBroker) AskForStart(metadata.OffsetKey) bool { return b.elsewhere.known }

func (b *modelBroker) QueueEnds() map[commitlog.QueueKey]int64 {
	return map[commitlog.QueueKey]int64{{Topic: modelQueue.Topic}: b.end}
}

func (b *modelBroker) StoreOffset(from Origin, k metadata.GroupQueue, offset int64) {
	if b.CheckCommit(keyOf(k), k.Queue, offset) == nil {
		b.tracker.Committed(from, k, offset)
		b.stored = offset
	}
}

// Members

func (b *modelBroker) SeveralGroupsOn(node.SessionID) bool                      { return false }
func (b *modelBroker) HasFilter(metadata.OffsetKey, metadata.FilterDigest) bool { return true }
func (b *modelBroker) HasResubscribed(metadata.OffsetKey, *wire.Member) bool {
	return b.sender.resubscribed
}

func (b *modelBroker) ConsumerOn(s node.SessionID, _ metadata.OffsetKey) Consumer {
	if s != sessionOf(b.connection) || b.connection == formerMaster || b.sender.version == noReader {
		return Consumer{FromLast: true, Pushes: b.subscription != nil && !b.sender.polls}
	}
	return Consumer{Registered: true, FromLast: true, Pushes: !b.sender.polls, Reader: b.sender.reader(), Subscription: b.sender}
}

func (c modelConsumer) Filter() metadata.Filter { return modelFilters[c.filter] }

func (c modelConsumer) reader() wire.Member {
	r := modelReader(c.member, c.filter, c.version)
	m := wire.Member{Client: r.Client, Filter: uint64(r.Filter), Version: r.Version, Since: r.Version, Pushes: !c.polls}
	if c.sole {
		m.Since = SoleFilter
	}
	return m
}
