package dledger

import "lockstep/internal/health"

// Report is the leader's view of its group.
func (m *Member) Report() health.Master {
	report := health.Master{Expected: 1 + len(m.peers.all), Floor: m.peers.majority(), Acks: m.peers.majority()}
	if why := m.unwritable(); why != nil {
		report.Refusal = why.Remark
	}
	for _, p := range m.peers.all {
		r := health.Replica{ID: p.ID, Connected: p.reachable(), InSync: p.inSync,
			Impaired: p.status.fitness == impaired, Acked: m.replicator.acknowledged(p)}
		// inSync changes on ticks, so it trails a follower that has just caught up.
		if r.Connected && p.status.fitness != ineligible && p.match >= m.window.confirmed && m.window.has(p.match) {
			r.InSync, r.Acked = true, m.window.at(p.match).End
		}
		report.Replicas = append(report.Replicas, r)
	}
	return report
}
