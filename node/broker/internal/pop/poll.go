package pop

import (
	"slices"
	"strings"
	"time"

	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/broker/internal/budget"
	"lockstep/node/broker/internal/fields"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

const (
	// workTime is how long a poll may read and filter, however short its poll time is.
	workTime = time.Second
	// maxUntriedPolls may wait for their first turn beyond maxHeldPulls.
	maxUntriedPolls = 1 << 15
)

// request is what a pop, peek or notification asks for.
type request struct {
	caller
	user      wire.Caller // nil without authentication
	queue     int32       // negative: all
	turn      uint32      // where it begins; hashed, or clients that ask in rotation would always begin alike
	max       int
	invisible int64
	fromLast  bool
	starts    bool  // a notification that logs where a new group starts, as a pop does
	since     int64 // see wire.PopRequest
	order     bool
	filter    filter
	ofMember  bool // its filter counts as one of the group's
	digest    metadata.FilterDigest
	receive   inflight.ReceiveID
	owner     inflight.OwnerID
	client    inflight.OwnerID // see wire.PopRequest
	named     int32            // the client's queue
	arrived   node.Time
	end       node.Time
}

// poll is a request that has no answer yet.
type poll struct {
	request
	visitor

	due      bool // in the pass under way
	tried    bool
	admitted bool // to wait for new messages
	ended    bool
	started  bool           // it has logged where the group starts
	owed     bool           // it repeats a pop whose batch is still held
	skipped  map[int32]span // by queue: what the filter has passed over, and the log does not say yet
	reads
	memory
}

// span is the queue offsets [from, to).
type span struct{ from, to int64 }

// takes reports whether the poll changes what it finds.
func (p *poll) takes() bool { return p.code == wire.ReqPop }

// subscription holds the polls of a group on a topic.
type subscription struct {
	key     inflight.Key
	index   int     // in Service.all
	polls   []*poll // in order of arrival
	reading map[int32]int
	dirty   bool // it needs another pass
	queued  bool // it will be served
	held    int  // polls that go on waiting, in this pass
	wake    node.Time
	inGroup watcher
	interest
}

// ServePoll answers codes 200050, 200052 and 200054.
func (sv *Service) ServePoll(now node.Now, s node.SessionID, f *wire.Frame) {
	h, err := f.PopRequest()
	if err != nil {
		sv.env.Reject(s, f, wire.CodeSystemError, err.Error())
		return
	}
	p := &poll{request: request{caller: callerOf(s, f), queue: h.QueueID, turn: uint32(prng.Hash(uint64(sv.turn))), max: int(h.MaxMsgNums), invisible: h.InvisibleTime, order: h.Order,
		fromLast: h.InitMode != wire.PopFromFirst, since: max(h.Since, 0),
		starts: h.Start && f.Head.Code == wire.ReqNotification, owner: ownerOf(h.ConsumerGroup, h.Owner), arrived: now.Mono, end: now.Mono,
		client: ownerOf(h.ConsumerGroup, h.Client), named: h.ClientQueue}}
	if why := sv.checkPoll(f, &h, p); why != nil {
		sv.refuse(p.caller, why)
		return
	}
	if p.oneway {
		return
	}
	sv.turn++
	sv.metadata.WishGroup(h.ConsumerGroup)
	sv.hear(p.owner)
	sv.answers.confirm(p, h.Topic)
	if sv.env.Audit != nil {
		sv.answers.auditPoll(p, h.Topic, now.Mono)
	}
	if p.code != wire.ReqPeek {
		p.end = now.Mono.Add(time.Duration(min(max(h.PollTime, 0), names.MaxSuspend.Milliseconds())) * time.Millisecond)
	}
	sub := sv.open(inflight.Key{Group: h.ConsumerGroup, Topic: h.Topic})
	if _, ownRetries := names.RetryGroup(h.Topic); h.Retries && !ownRetries && p.queue < 0 && p.code != wire.ReqPeek {
		p.retries = retryKey(sub.key.Group)
	}
	p.home, p.user = sub.key.Topic, f.Caller
	// A proxy asks for a group's start with a notification that has no expression.
	p.ofMember = p.takes() || p.code == wire.ReqNotification && h.Exp != ""
	if p.ofMember {
		named := metadata.NewFilter(h.ExpType, h.Exp)
		p.digest = named.Digest
		sv.consumers.NotePop(metadata.OffsetKey(sub.key), named, p.end)
	}
	if h.AttemptID != "" && p.code != wire.ReqPeek {
		p.receive = inflight.ReceiveID(prng.HashString(h.AttemptID) | 1)
		earlier := func(old *poll) bool { return old.receive == p.receive && old.code == p.code && old.queue == p.queue }
		sv.dismiss(sub, earlier)
		if visited := sv.subscriptions[p.retries]; visited != nil {
			sv.dismiss(visited, earlier)
		}
	}
	sv.enrol(sub, p)
}

// selection is the filter for the topic where the poll is. A retry has been chosen before, and is not filtered again.
func (p *poll) selection() *filter {
	if p.away {
		return &filter{}
	}
	return &p.filter
}

// enrol adds a poll to a subscription.
func (sv *Service) enrol(sub *subscription, p *poll) {
	sub.polls = append(sub.polls, p)
	sub.want(p.selection())
	sv.env.Budget.Keep(p.session, p.filter.bytes())
	sv.polls[p.session]++
	sv.pollsOfGroup[sub.key.Group]++
	sv.waiting++
	sv.touch(sub)
}

func (sv *Service) checkPoll(f *wire.Frame, h *wire.PopRequest, p *poll) (why *replog.Refusal) {
	if why = sv.admit(); why != nil {
		sv.refusedAt = sv.env.Now.Mono
		return why
	}
	if _, _, why = sv.checkSubscription(inflight.Key{Group: h.ConsumerGroup, Topic: h.Topic}); why != nil {
		return why
	}
	if p.code == wire.ReqNotification {
		p.max = 1
	}
	switch lite, _ := f.Head.Ext.Get(fields.LiteTopic); {
	case sv.env.Budget.Full(p.session), sv.waiting >= sv.o.MaxHeldPulls+maxUntriedPolls && sv.polls[p.session] > 0:
		why = refusal(wire.CodeSystemBusy, budget.Busy)
	case lite != "":
		why = refusal(wire.CodeInvalidParameter, "%s", fields.LiteTopicRefusal)
	case p.max < 1 || p.max > wire.MaxPopMessages:
		why = refusal(wire.CodeInvalidParameter, "maxMsgNums %d is not in 1..%d", p.max, wire.MaxPopMessages)
	case max(len(h.Owner), len(h.Client), len(h.AttemptID)) > names.MaxClientID:
		why = refusal(wire.CodeInvalidParameter, "attemptId, lsOwner and lsClient may have %d bytes", names.MaxClientID)
	case p.takes():
		why = checkInvisible(p.invisible, 1)
	}
	if why == nil {
		p.filter, why = sv.compile(h.ExpType, h.Exp)
	}
	return why
}

// ServePollingInfo answers code 200055.
func (sv *Service) ServePollingInfo(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.PopRequest
	if !sv.env.Header(s, f, &h) {
		return
	}
	k := inflight.Key{Group: h.ConsumerGroup, Topic: h.Topic}
	if _, _, why := sv.checkSubscription(k); why != nil {
		sv.refuse(callerOf(s, f), why)
		return
	}
	var out wire.PollingInfoResponse
	if sub := sv.subscriptions[k]; sub != nil {
		for _, p := range sub.polls {
			if p.takes() && max(p.queue, wire.AllQueues) == max(h.QueueID, wire.AllQueues) {
				out.PollingNum++
			}
		}
	}
	sv.env.ReplyOK(s, f, &out)
}

func (sv *Service) open(k inflight.Key) *subscription {
	sub := sv.subscriptions[k]
	if sub == nil {
		k = inflight.Key{Group: strings.Clone(k.Group), Topic: strings.Clone(k.Topic)} // a frame's text would keep its buffer
		sub = &subscription{key: k, index: len(sv.all)}
		sv.subscriptions[k], sv.all = sub, append(sv.all, sub)
		if sv.byTopic[k.Topic] == nil {
			sv.byTopic[k.Topic] = &topicWatch{}
		}
		sub.topic = sv.byTopic[k.Topic]
		sub.topic.all.add(&sub.inAll, sub)
		if sv.byGroup[k.Group] == nil {
			sv.byGroup[k.Group] = &watchers{}
		}
		sv.byGroup[k.Group].add(&sub.inGroup, sub)
	}
	return sub
}

func (sv *Service) close(sub *subscription) {
	last, topic := len(sv.all)-1, sub.key.Topic
	sv.all[sub.index], sv.all[last].index = sv.all[last], sub.index
	sv.all = slices.Delete(sv.all, last, last+1)
	delete(sv.subscriptions, sub.key)
	sub.unwatch()
	if len(sub.inGroup.in.list) == 1 {
		delete(sv.byGroup, sub.key.Group)
	}
	sub.inGroup.leave()
	if len(sub.topic.all.list) == 0 {
		delete(sv.byTopic, topic)
	}
	if len(sv.all) == 0 {
		sv.wake = node.Never
	}
}

// removePolls forgets the polls for which done returns true.
func (sv *Service) removePolls(sub *subscription, done func(*poll) bool) {
	sub.polls = slices.DeleteFunc(sub.polls, func(p *poll) bool {
		p.ended = done(p)
		if p.ended {
			sv.waiting--
			sv.env.Budget.Keep(p.session, -p.filter.bytes())
			sv.release(p)
			sv.pollsOfGroup[sub.key.Group]--
			if sv.pollsOfGroup[sub.key.Group] == 0 {
				delete(sv.pollsOfGroup, sub.key.Group)
			}
			sv.polls[p.session]--
			if sv.polls[p.session] == 0 {
				delete(sv.polls, p.session)
			}
		}
		return p.ended
	})
}

// endPolls is removePolls outside Settle.
func (sv *Service) endPolls(sub *subscription, done func(*poll) bool) {
	sv.removePolls(sub, done)
	if len(sub.polls) == 0 {
		sv.touch(sub)
	}
}

// dismiss answers the polls that their client no longer waits for, so that they take no messages.
func (sv *Service) dismiss(sub *subscription, match func(*poll) bool) {
	sv.endPolls(sub, func(p *poll) bool {
		if !match(p) {
			return false
		}
		if p.promisesStart() && (!sv.hasStarted(sub.key) || sv.startUnconfirmed(sub.key)) {
			sv.refuse(p.caller, startNotStored(sub.key))
		} else {
			sv.answer(p.caller, sv.nothing(sub.key, p, wire.CodePollingTimeout, 0), nil)
		}
		return true
	})
}

// wakeAt brings the subscription's timer forward to the first tick at or after at.
func (sub *subscription) wakeAt(at node.Time) {
	if at < sub.wake {
		sub.wake = min(sub.wake, (at - 1 - (at-1)%node.Time(tick)).Add(tick))
	}
}
