package pop

import (
	"cmp"
	"slices"

	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// RocketMQ's names of the strategies that a broker can apply.
const (
	strategyAverage = "AVG"
	strategyCircle  = "AVG_BY_CIRCLE"
)

// ServeSetMode answers code 401.
func (sv *Service) ServeSetMode(now node.Now, s node.SessionID, f *wire.Frame) {
	m, ok := env.Body[wire.RequestMode](sv.env, s, f)
	if !ok {
		return
	}
	if why := cmp.Or(sv.checkMode(m), sv.admit()); why != nil {
		sv.refuse(callerOf(s, f), why)
		return
	}
	sv.metadata.WriteRequestMode(now, m)
	sv.await(callerOf(s, f), nil, nil)
}

func (sv *Service) checkMode(m wire.RequestMode) *replog.Refusal {
	_, retry := names.RetryGroup(m.Topic)
	_, known := sv.metadata.State().RequestMode(m.ConsumerGroup, m.Topic)
	switch why := cmp.Or(names.CheckGroupName(m.ConsumerGroup), names.CheckTopicName(m.Topic)); {
	case why != "":
		return refusal(wire.CodeInvalidParameter, "%s", why)
	case retry:
		return refusal(wire.CodeNoPermission, "retry topic is not allowed to set mode")
	case m.Mode != wire.RequestModePull && m.Mode != wire.RequestModePop:
		return refusal(wire.CodeInvalidParameter, "mode %s is neither PULL nor POP", names.QuoteShort(m.Mode))
	case !known && sv.metadata.State().RequestModeCount() >= sv.maxModes():
		return refusal(wire.CodeSystemBusy, "this broker holds modes for %d pairs of group and topic (maxOffsetRows)", sv.maxModes())
	}
	return nil
}

// ServeModes answers code 402.
func (sv *Service) ServeModes(_ node.Now, s node.SessionID, f *wire.Frame) {
	modes, size := sv.metadata.State().RequestModes(), 0
	for _, m := range modes {
		size += len(`"":{"consumerGroup":"","mode":"POP","popShareQueueNum":0,"topic":""}`) + 2*len(m.ConsumerGroup) + len(m.Topic)
	}
	if !sv.env.AnswerFits(s, f, size) {
		return
	}
	out := wire.RequestModes{Modes: map[string]map[string]wire.RequestMode{}}
	for _, m := range modes {
		if out.Modes[m.Topic] == nil {
			out.Modes[m.Topic] = map[string]wire.RequestMode{}
		}
		out.Modes[m.Topic][m.ConsumerGroup] = m
	}
	sv.env.ReplyBody(s, f, out)
}

func (sv *Service) modeOf(k metadata.OffsetKey) wire.RequestMode {
	m, set := sv.metadata.State().RequestMode(k.Group, k.Topic)
	if _, retry := names.RetryGroup(k.Topic); retry {
		m.Mode = wire.RequestModePull
	} else if !set {
		m.Mode, m.PopShareQueueNum = sv.o.DefaultMessageRequestMode, sv.o.DefaultPopShareQueueNum
	}
	return m
}

// ServeAssignment answers code 400. A client asks one broker for its queues in all groups.
func (sv *Service) ServeAssignment(_ node.Now, s node.SessionID, f *wire.Frame) {
	req, ok := env.Body[wire.AssignmentRequest](sv.env, s, f)
	if !ok {
		return
	}
	c := callerOf(s, f)
	if why := names.CheckName("topic", req.Topic, names.MaxSystemTopicName); why != "" {
		sv.refuse(c, refusal(wire.CodeInvalidParameter, "%s", why))
		return
	}
	if req.MessageModel != wire.ModelBroadcasting && req.StrategyName != strategyAverage && req.StrategyName != strategyCircle {
		sv.refuse(c, refusal(wire.CodeInvalidParameter, "a broker cannot apply the strategy %s: use AVG or AVG_BY_CIRCLE, or clientRebalance=true", names.QuoteShort(req.StrategyName)))
		return
	}
	sv.routes.Lookup(req.Topic, func(route *wire.RouteData) {
		members := sv.consumers.Members(req.ConsumerGroup)
		slices.Sort(members)
		switch assigned, known := assign(&req, sv.modeOf(metadata.OffsetKey{Group: req.ConsumerGroup, Topic: req.Topic}), route, members); {
		case route == nil:
			sv.refuse(c, refusal(wire.CodeTopicNotExist, "no name server gave a route for topic %s", names.QuoteShort(req.Topic)))
		case !known: // an empty answer would make the client drop its queues
			sv.refuse(c, refusal(wire.CodeConsumerNotOnline, "client %s of group %s has sent no heartbeat to this broker", names.QuoteShort(req.ClientID), names.QuoteShort(req.ConsumerGroup)))
		default:
			sv.answer(c, &replog.Result{}, wire.MarshalBody(assigned))
		}
	})
}

// assign shares out a topic's queues. It reports false if that needs the client among the members.
func assign(req *wire.AssignmentRequest, mode wire.RequestMode, route *wire.RouteData, members []string) (out wire.Assignments, known bool) {
	queues := readableQueues(req.Topic, route)
	self, share := slices.Index(members, req.ClientID), 0
	if mode.Mode == wire.RequestModePop {
		share = int(mode.PopShareQueueNum)
	}
	var mine []wire.MessageQueue
	sharesWithAll := self >= 0 && share >= len(members)-1
	switch popping := mode.Mode == wire.RequestModePop; {
	case req.MessageModel == wire.ModelBroadcasting:
		mine, mode.Mode = queues, wire.RequestModePull
	case popping && (share <= 0 || sharesWithAll):
		for _, q := range queues {
			if q.QueueID == 0 {
				mine = append(mine, wire.MessageQueue{BrokerName: q.BrokerName, Topic: q.Topic, QueueID: wire.AllQueues})
			}
		}
	case self < 0:
		return out, false
	case popping && len(members) > len(queues) && len(queues) > 0:
		mine = queues[self%len(queues):][:1]
	default:
		for i, q := range queues {
			if (holder(req.StrategyName, i, len(queues), len(members))-self+len(members))%len(members) <= share {
				mine = append(mine, q)
			}
		}
	}
	for _, q := range mine {
		out.Assignments = append(out.Assignments, wire.Assignment{Queue: q, Mode: mode.Mode})
	}
	return out, true
}

// holder is the member that gets a queue. With AVG the first members get one queue more.
func holder(strategy string, queue, queues, members int) int {
	each, extra := queues/members, queues%members
	switch {
	case strategy == strategyCircle:
		return queue % members
	case queue < extra*(each+1):
		return queue / (each + 1)
	}
	return (queue - extra) / each
}

func readableQueues(topic string, route *wire.RouteData) (queues []wire.MessageQueue) {
	if route == nil {
		return nil
	}
	slices.SortFunc(route.QueueDatas, func(a, b wire.QueueData) int { return cmp.Compare(a.BrokerName, b.BrokerName) })
	for _, d := range route.QueueDatas {
		for id := int32(0); d.Perm&wire.PermRead != 0 && id < min(d.ReadQueueNums, names.MaxQueues); id++ {
			queues = append(queues, wire.MessageQueue{BrokerName: d.BrokerName, Topic: topic, QueueID: id})
		}
	}
	return queues
}
