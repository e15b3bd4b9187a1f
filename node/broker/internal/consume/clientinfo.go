package consume

import (
	"fmt"

	"lockstep/node"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
)

// ServeAllProducers answers code 328.
func (cs *Service) ServeAllProducers(now node.Now, s node.SessionID, f *wire.Frame) {
	out := wire.ProducerTable{Groups: map[string][]wire.ProducerInfo{}}
	for _, group := range names.SortedKeys(cs.clients.producers) {
		for _, m := range cs.clients.producers[group].members {
			out.Groups[group] = append(out.Groups[group], wire.ProducerInfo{ClientID: m.clientID, Language: m.language,
				Addr: m.addr, Version: m.version, HeartbeatMillis: now.Wall - now.Mono.Sub(m.seen).Milliseconds()})
		}
	}
	cs.env.ReplyBody(s, f, out)
}

// ServeRunningInfo answers code 307 with what the consumer itself reports.
func (cs *Service) ServeRunningInfo(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.ConsumerRunningInfoRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	if g := cs.clients.consumers[h.ConsumerGroup]; g != nil {
		if i, ok := g.members.find(h.ClientID); ok {
			cs.callClient(s, f, &g.members[i], wire.NewRequest(wire.ReqGetConsumerRunningInfo, 0, &h, nil), nil)
			return
		}
	}
	cs.env.Reject(s, f, wire.CodeSystemError, fmt.Sprintf("The Consumer <%.255s> <%.255s> not online", h.ConsumerGroup, h.ClientID))
}
