package dledger

import (
	"cmp"
	"fmt"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker/internal/role"
)

// SettleOutcome reports a change of writability, and exits if the store has failed.
func (m *Member) SettleOutcome() {
	why := m.unwritable()
	switch {
	case why == nil && !m.wasWritable:
		m.env.Emit(event.Event{Kind: event.Writable, Broker: m.id, Epoch: m.role.Epoch(), Off: m.log.End()})
	case why != nil && m.wasWritable:
		m.env.Emit(event.Event{Kind: event.NotWritable, Broker: m.id, Epoch: m.role.Epoch(), Text: why.Remark})
	}
	m.wasWritable = why == nil
	m.store.SettleFailure()
}

// Conditions lists what readiness and writability depend on. A follower is ready and not writable.
func (m *Member) Conditions() []node.Condition {
	fault := cmp.Or(m.store.Failure(), m.store.Suspect())
	damage, disk := "", fmt.Sprintf("durable %d of %d", m.log.Durable(), m.log.End())
	if at := m.store.Damage(); at != "" {
		damage = "damaged at " + string(at) + ": no member that answers has a copy"
	}
	if m.store.OutOfSpace() {
		disk = "full: free space or shorten fileReservedTime"
	}
	title := fmt.Sprintf("%s of epoch %d", m.role.String(), m.role.Epoch())
	if m.leader == 0 {
		title = "no leader is known"
	}
	return []node.Condition{
		{Name: "store", Ready: true, Writable: true, OK: fault == "", Detail: cmp.Or(fault, damage, m.follower.fetch.blocked)},
		{Name: "voter", Ready: true, Writable: true, OK: m.window.vote.Intact, Detail: m.voterDetail()},
		{Name: "majority", Ready: true, Writable: true, OK: 1+m.peers.countReachable() >= m.peers.majority(),
			Detail: fmt.Sprintf("%d of %d members answer, %d are needed%s", 1+m.peers.countReachable(), 1+len(m.peers.all), m.peers.majority(), m.peers.missing((*peer).reachable))},
		{Name: "role", Ready: true, OK: m.role.Serving() || m.role.Following() && m.leader != 0, Detail: title},
		{Name: "master", Writable: true, OK: m.role.Serving() && m.handover.to == nil, Detail: title},
		{Name: "disk", Writable: true, OK: !m.store.OutOfSpace(), Detail: disk},
		{Name: "running", Ready: true, Writable: true, OK: m.role.Stop() == role.StopNot},
	}
}

func (m *Member) voterDetail() string {
	switch {
	case m.window.vote.Intact:
		return m.o.RaftMember()
	case m.raft != nil:
		return fmt.Sprintf("catching up, at offset %d", m.log.Durable())
	}
	return "a new, damaged or outdated store joins once every member of dLegerPeers has answered: start them all" + m.peers.missing(m.answeredRecovery)
}
