package consume

import (
	"fmt"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// ServeConsumeDirectly answers code 309: it hands a stored message to one consumer, and passes
// on that consumer's result.
func (cs *Service) ServeConsumeDirectly(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.ConsumeDirectlyRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	id, err := wire.ParseOffsetMessageID(h.MsgID)
	if err != nil {
		cs.env.Reject(s, f, wire.CodeSystemError, err.Error())
		return
	}
	cs.view(s, f, ha.LogOffset(id.Offset), func(f *wire.Frame, record []byte) {
		to := cs.consumer(s, f, h.ConsumerGroup, h.ClientID)
		if to == nil {
			return
		}
		topic, _ := cs.metadata.Topic(h.Topic)
		group, _ := cs.metadata.Group(h.ConsumerGroup)
		h.BrokerName, h.TopicSysFlag, h.GroupSysFlag = cs.o.BrokerName, topic.TopicSysFlag, group.GroupSysFlag
		cs.callClient(s, f, to, wire.NewRequest(wire.ReqConsumeDirectly, 0, &h, record), nil)
	})
}

// consumer finds a connected consumer, or refuses the request and returns nil.
func (cs *Service) consumer(s node.SessionID, f *wire.Frame, group, clientID string) *member {
	if g := cs.clients.consumers[group]; g != nil {
		if i, ok := g.members.find(clientID); ok {
			return &g.members[i]
		}
	}
	cs.env.Reject(s, f, wire.CodeSystemError, fmt.Sprintf("The Consumer <%.255s> <%.255s> not online", group, clientID))
	return nil
}
