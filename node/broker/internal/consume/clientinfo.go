package consume

import (
	"lockstep/node"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
)

// ServeAllProducers answers code 328.
func (cs *Service) ServeAllProducers(now node.Now, s node.SessionID, f *wire.Frame) {
	size := 0
	for group, g := range cs.clients.producers { // tidy:unordered only sums are made
		size += len(group) + g.members.leastListed()
	}
	if !cs.env.AnswerFits(s, f, size) {
		return
	}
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
	if to := cs.consumer(s, f, h.ConsumerGroup, h.ClientID); to != nil {
		cs.callClient(s, f, to, wire.NewRequest(wire.ReqGetConsumerRunningInfo, 0, &h, nil), nil)
	}
}
