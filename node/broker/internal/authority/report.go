package authority

import (
	"lockstep/internal/health"
	"lockstep/node"
)

// AddAdvice completes a master's report with what the leading controller has said.
func (au *Authority) AddAdvice(now node.Time, m *health.Master) {
	s := &au.stepDown
	m.ControllersLost = now.Sub(s.advisedAt) > max(3*au.o.BrokerHeartbeatInterval, max(au.o.ControllerHeartBeatTimeout, au.o.MaxHeartBeatTimeout)/2)
	for i := range m.Replicas {
		r := &m.Replicas[i]
		r.Unelectable = r.Unelectable || s.advice.Unelectable.Has(r.ID)
		r.Impaired = s.advice.Impaired.Has(r.ID)
	}
}
