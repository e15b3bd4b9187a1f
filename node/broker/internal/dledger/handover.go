package dledger

import (
	"slices"

	"go.etcd.io/raft/v3/tracker"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
)

// handoverBackoff is the time from one attempt to the next, in time-outs of an attempt.
const handoverBackoff = 4

// handover moves the leadership away from a member that stops, has a bad disk, or is not
// the preferred leader. Writes are refused while it lasts.
type handover struct {
	to    *peer // nil: none is under way
	began node.Time
	asked bool // Raft was told to transfer
	retry node.Time
}

func (m *Member) fitness() fitness {
	switch {
	case !m.eligible():
		return ineligible
	case m.store.Health() != wire.HealthGood || m.log.Stuck() > m.o.SlaveTimeout:
		return impaired
	}
	return fit
}

// yieldTimeouts is the head start of better candidates in an election, in election time-outs.
const yieldTimeouts = 4

// yields reports whether this member holds back its campaign for a peer with a better disk.
// The wait is bounded, because it may be the only one that can win.
func (m *Member) yields() bool {
	better := func(p *peer) bool { return p.reachable() && m.fitness() == impaired && p.status.fitness == fit }
	return m.leader == 0 && m.env.Now.Mono < m.ledAt.Add(yieldTimeouts*m.o.DLegerElectionTimeout) && slices.ContainsFunc(m.peers.all, better)
}

// successor is the member that should lead instead of this one, or nil.
func (m *Member) successor() *peer {
	ready := func(p *peer) bool { return p.inSync && p.reachable() }
	if p := m.peers.byID(m.preferred); p != nil && ready(p) && p.status.fitness == fit {
		return p
	}
	stopping := m.role.Stop() == role.StopSet
	for want := fit; want > m.fitness(); want-- {
		id := m.raft.Transferee(func(id uint64, pr tracker.Progress) bool {
			p := m.peers.byID(ha.BrokerID(id))
			// No follower is inSync in the first ticks of a term, and a leader that stops cannot wait for that.
			holdsConfirmed := p.reachable() && index(pr.Match) >= m.window.confirmed
			canTakeOver := ready(p) || (stopping && holdsConfirmed)
			return canTakeOver && p.status.fitness == want
		})
		if id != 0 {
			return m.peers.byID(ha.BrokerID(id))
		}
	}
	return nil
}

// settleHandover lets the writes under way finish, for one election time-out at most, and
// then transfers the leadership. Raft gives a transfer up after another one.
func (m *Member) settleHandover() {
	h, now, timeout := &m.handover, m.env.Now.Mono, m.o.DLegerElectionTimeout
	if !m.role.Master() {
		return
	}
	if h.to != nil && (now >= h.began.Add(2*timeout) || !h.to.reachable()) {
		h.to = nil
	}
	if h.to == nil && now >= h.retry {
		if to := m.successor(); to != nil {
			m.beginHandover(to)
		}
	}
	if h.to != nil && !h.asked && (m.log.Confirm() == m.log.End() || now >= h.began.Add(timeout)) {
		h.asked = true
		m.raft.TransferLeader(uint64(h.to.ID))
		m.drain()
	}
}

func (m *Member) beginHandover(to *peer) {
	m.flushOffsets()
	m.services.SendQueue.BeforeHandOver()
	now := m.env.Now.Mono
	m.handover = handover{to: to, began: now, retry: now.Add(handoverBackoff * 2 * m.o.DLegerElectionTimeout)}
}

// flushOffsets appends the consumer offsets that are only in memory.
func (m *Member) flushOffsets() {
	if m.Admit(m.env.Now) == nil {
		m.services.Metadata.FlushCommits(m.env.Now)
	}
}

// OthersAreMajority reports whether the reachable members could go on without this one.
func (m *Member) OthersAreMajority() bool { return m.peers.countReachable() >= m.peers.majority() }

// HandingOver reports whether this member leads and has chosen a successor.
func (m *Member) HandingOver() bool { return m.role.Master() && m.handover.to != nil }

// GaveWay reports whether this member had chosen a successor when it last led.
func (m *Member) GaveWay() bool { return m.handover.to != nil }
