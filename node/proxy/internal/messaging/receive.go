package messaging

import (
	"cmp"
	"slices"
	"strings"
	"time"

	pb "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"lockstep/node"
	"lockstep/node/wire"
)

const (
	maxPoll = 20 * time.Second
	// pollMargin is what a long poll leaves of the call's deadline for the answer.
	pollMargin = time.Second
	// requestTimeout is what the SDKs add to a poll time by default, to make the deadline.
	requestTimeout = 3 * time.Second
	minInvisible   = 10 * time.Second // of a receive
	maxInvisible   = 12 * time.Hour
	// renewedInvisible is how long an auto-renewed message outlasts its client's last heartbeat.
	renewedInvisible = time.Minute
	maxAttemptID     = 128
)

func receiveStatus(st *pb.Status) *pb.ReceiveMessageResponse {
	return &pb.ReceiveMessageResponse{Content: &pb.ReceiveMessageResponse_Status{Status: st}}
}

// receive is a ReceiveMessage call.
type receive struct {
	*call
	asked  *pb.ReceiveMessageRequest
	header wire.PopRequest
	end    node.Time // of the long poll
	// lastAnswer is the latest time at which its answer is sure to reach the client before the call's deadline.
	lastAnswer node.Time
	shards     []shard // the readable ones; none if the topic could not be read
	start      *start
	holder     string // owns a push consumer's messages until they are handed over
}

// named is the broker group in the request.
func (r *receive) named() string { return r.asked.GetMessageQueue().GetBroker().GetName() }

// dropRequest keeps only what a delivery needs. That outlasts the call, and with it the charge for its bytes.
func (r *receive) dropRequest() {
	queue := &pb.MessageQueue{Id: r.asked.GetMessageQueue().GetId(), Broker: &pb.Broker{Name: r.named()}}
	r.asked = &pb.ReceiveMessageRequest{MessageQueue: queue, AutoRenew: r.asked.GetAutoRenew()}
	r.message, r.header.Exp = r.asked, ""
}

func (r *receive) subscription() subscription {
	return subscription{r.header.ConsumerGroup, r.header.Topic}
}

// receive needs no Settings: the request and the group's configuration say everything.
func (s *Service) receive(c *call, asked *pb.ReceiveMessageRequest) {
	header, fault := popOf(asked, pollOf(asked, c))
	r := &receive{call: c, asked: asked, header: *header, end: s.now.Mono.Add(time.Duration(header.PollTime) * time.Millisecond)}
	r.lastAnswer = node.Never
	if timeout := c.head.Timeout; timeout > 0 {
		r.lastAnswer = s.now.Mono.Add(timeout - min(pollMargin, timeout/2)/2)
	}
	fault = cmp.Or(fault, s.checkBrokerGroup(r.named()))
	if fault != nil {
		s.refuse(c, fault)
		return
	}
	c.receive = r
	c.client.receives = append(slices.DeleteFunc(c.client.receives, (*receive).gone), r)
	s.confirm(r)
	if !c.conn.authenticated && c.token.AccessKey != "" { // the host would close the connection during the long poll
		s.ask(c.background(), r.named(), groupSettings(header.ConsumerGroup, ""), nil)
	}
	s.locate(r, func() {
		if len(r.shards) > 1 && !asked.GetAutoRenew() {
			s.search(r)
			return
		}
		s.pop(r, r.named(), r.end.Sub(s.now.Mono), func(why *pb.Status) { s.fail(r, why) })
	})
}

// locate finds the topic's broker groups and starts the consumer group in them. Without them, a
// receive goes on with the group that it names. A start rests on a fresh route.
func (s *Service) locate(r *receive, then func()) {
	found := func(t *topic) {
		r.shards = slices.DeleteFunc(slices.Clone(t.shards), func(sh shard) bool { return sh.readable == 0 })
	}
	if s.topics[r.header.Topic] != nil {
		s.withTopic(r.call, r.header.Topic, found)
		if r.knownStart().asked(r.named()) {
			s.startEverywhere(r, then)
			return
		}
	}
	proceed := s.within(r.call, 2*patience, func(bool) { s.startEverywhere(r, then) }) // time to pass over one frozen group
	s.readTopic(r.background(), r.header.Topic, func(t *topic, fault *pb.Status) {
		if fault == nil && r.start == nil {
			found(t)
		}
		proceed()
	})
}

// pop answers a receive with the messages of a broker group, or calls otherwise with the reason.
// Messages that the receive can no longer take are given back.
func (s *Service) pop(r *receive, group string, wait time.Duration, otherwise func(*pb.Status)) {
	header := r.header
	header.BornTime, header.PollTime, header.Since = s.now.Wall, max(wait, 0).Milliseconds(), r.start.since(group)
	if r.asked.GetAutoRenew() {
		r.holder = s.newHolder(r.client)
		header.Owner, header.Client, header.ClientQueue = r.holder, r.client.id, r.asked.GetMessageQueue().GetId()
	}
	s.ask(r.background(), group, wire.NewRequest(wire.ReqPop, 0, &header, nil), func(f *wire.Frame) {
		why := statusOf(f)
		if f.Head.Code == wire.CodeSuccess || f.Head.Code == wire.CodePollingTimeout {
			r.start.learn(group)
			r.client.consumes(header.ConsumerGroup, header.Topic, r.asked.GetFilterExpression())
		}
		if f.Head.Code == wire.CodeSuccess {
			why = s.deliver(r, group, f)
		}
		if why.GetCode() >= pb.Code_INTERNAL_ERROR { // the broker may have handed out messages
			s.abandon(r)
		}
		if !r.gone() {
			otherwise(why)
		}
	})
}

// fail ends a receive without messages.
func (s *Service) fail(r *receive, why *pb.Status) {
	if s.draining {
		why = r.start.emptyAnswer() // a running consumer gets no error to log
	}
	s.refuse(r.call, why)
}

var noMessage = status(pb.Code_MESSAGE_NOT_FOUND, "no new message")

// pollOf is how long a receive waits. Older SDKs name that only in their Settings.
func pollOf(r *pb.ReceiveMessageRequest, c *call) time.Duration {
	poll, margin := maxPoll, pollMargin
	switch {
	case r.GetLongPollingTimeout() != nil:
		poll = min(poll, r.GetLongPollingTimeout().AsDuration())
	case c.client.poll > 0:
		poll = min(poll, c.client.poll)
	default:
		margin = requestTimeout
	}
	if timeout := c.head.Timeout; timeout > 0 {
		poll = min(poll, timeout-min(margin, timeout/2))
	}
	return poll
}

// popOf takes from all queues of the broker group, whichever the client names: simple consumers
// rely on that.
func popOf(r *pb.ReceiveMessageRequest, poll time.Duration) (*wire.PopRequest, *pb.Status) {
	invisible := r.GetInvisibleDuration().AsDuration()
	if r.GetAutoRenew() {
		invisible = renewedInvisible
	}
	h := &wire.PopRequest{ConsumerGroup: r.GetGroup().GetName(), Topic: r.GetMessageQueue().GetTopic().GetName(), QueueID: wire.AllQueues,
		MaxMsgNums: min(r.GetBatchSize(), wire.MaxPopMessages), InvisibleTime: invisible.Milliseconds(), PollTime: max(poll, 0).Milliseconds(),
		InitMode: wire.PopFromLast, AttemptID: r.GetAttemptId(), Retries: true}
	h.ExpType, h.Exp = filterOf(r.GetFilterExpression())
	var fault *pb.Status
	switch {
	case invisible < minInvisible || invisible > maxInvisible:
		fault = invisibleFault(invisible, minInvisible)
	case h.MaxMsgNums < 1:
		fault = status(pb.Code_BAD_REQUEST, "the batch size is %d: it must be at least 1", h.MaxMsgNums)
	case len(h.AttemptID) > maxAttemptID:
		fault = status(pb.Code_BAD_REQUEST, "the attempt id exceeds %d bytes", maxAttemptID)
	case len(h.Exp) > maxFilter:
		fault = status(pb.Code_ILLEGAL_FILTER_EXPRESSION, "the filter exceeds %d bytes", maxFilter)
	}
	return h, cmp.Or(checkTopic(h.Topic), checkGroup(h.ConsumerGroup), fault)
}

// invisibleFault begins with RocketMQ's words, which programs match.
func invisibleFault(invisible, least time.Duration) *pb.Status {
	if invisible < least {
		return status(pb.Code_ILLEGAL_INVISIBLE_TIME, "the invisibleTime is too small. min is %d ms, and the request has %v", least.Milliseconds(), invisible)
	}
	return status(pb.Code_ILLEGAL_INVISIBLE_TIME, "the invisibleTime is too large. max is %d ms, and the request has %v", maxInvisible.Milliseconds(), invisible)
}

// maxFilter keeps a pop's header below the limit of a frame, whatever the filter's characters.
const maxFilter = 64 << 10

func filterOf(f *pb.FilterExpression) (kind, expression string) {
	if f.GetType() == pb.FilterType_SQL {
		return wire.ExpressionSQL92, f.GetExpression()
	}
	return wire.ExpressionTag, cmp.Or(strings.TrimSpace(f.GetExpression()), "*")
}
