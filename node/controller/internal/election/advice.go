package election

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// Instruct adds what the leader wants of a broker to the answer to its heartbeat.
func (el *Elections) Instruct(now node.Time, h *wire.BrokerHeartbeat, r *wire.HeartbeatResponse) {
	if el.lead == nil {
		return
	}
	k := group.Key{Cluster: h.ClusterName, Group: h.BrokerName}
	if rec := el.state.Group(k); rec != nil {
		r.ReportInMillis = el.reportIn(now, rec, h.BrokerID)
	}
	r.Again = el.lead.watch(k).awaited.Has(h.BrokerID)
	r.HealthAdvice = el.advise(now, k, h.BrokerID)
	el.adviseOnSet(now, k, h.BrokerID, &r.HealthAdvice)
	if rec := el.state.Group(k); rec != nil && r.Advised {
		el.adviseOnReach(now, rec, h.BrokerID, r)
		r.Withhold = el.lead.watch(k).fence.orderFor(rec, h)
	}
	el.addOrders(now, h, r)
}

// adviseOnSet tells a master which members of its set are poor successors. It only
// affects the group state that the master reports.
func (el *Elections) adviseOnSet(now node.Time, k group.Key, id ha.BrokerID, advice *wire.HealthAdvice) {
	rec := el.state.Group(k)
	if !advice.Advised || rec == nil || rec.Master != id {
		return
	}
	for i := range rec.Members {
		m := &rec.Members[i]
		if m.ID == id || !rec.Set.Has(m.ID) {
			continue
		}
		o := el.brokers.RegisteredLife(k, m)
		unready := o != nil && o.Report.Ready == wire.ReadyNo
		if !m.Electable || el.brokers.Silent(now, k, m) || unready {
			advice.Unelectable = advice.Unelectable.With(m.ID)
		}
		if o != nil && o.Health.Health > wire.HealthGood {
			advice.Impaired = advice.Impaired.With(m.ID)
		}
	}
}
