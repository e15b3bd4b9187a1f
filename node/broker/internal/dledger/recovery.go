package dledger

import (
	"fmt"
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/role"
	"lockstep/storage"
)

// Raft assumes that a member never forgets a vote or an acknowledged entry. A member whose
// store is new, wiped or damaged may have done so, and recovers in two steps:
//
//  1. It takes no part until every other member has reported its term and last entry.
//     It then adopts the highest term, and counts its vote in that term as spent.
//  2. The best reported log is its floor. Until its own log reaches the floor, it does
//     not campaign and votes only for candidates that have reached it.
//
// Whatever it had promised, it promised to one of those members. In a new group all
// reports are empty, so the same rule forms the group.

// report is the lowest log end that a peer has named since this member started. Each of
// them covers what was committed before; the lowest does not move away under load.
type report struct {
	known bool
	last  position
}

func (r *report) add(last position) {
	if !r.known || last.before(r.last) {
		*r = report{true, last}
	}
}

// settleRecovery starts Raft, and restores full membership, when each is safe.
func (m *Member) settleRecovery() {
	v := m.window.vote
	if m.raft == nil && !v.Intact {
		for _, p := range m.peers.all {
			if !p.report.known {
				return
			}
			v.Term = max(v.Term, p.status.term)
		}
		v.For = m.id
		m.follower.newTerm(m.window.commit)
	}
	if !v.Intact && !m.follower.rewriting() && m.floorDurable() {
		v.Intact, v.FloorTerm, v.FloorIndex = true, 0, 0
		m.peers.hurry()
	}
	m.saveVote(v)
	if m.raft == nil {
		m.startRaft()
	}
	if m.follower.origin != 0 {
		m.follower.settleDiscard()
	}
	if v.Intact && m.store.Claim() == ha.ClaimBroken && m.store.Saved(commitlog.SaveVote) {
		m.store.RestoreClaim()
	}
}

// floorDurable reports whether the durable part of the log reaches the floor.
func (m *Member) floorDurable() bool {
	for _, e := range slices.Backward(m.window.entries) {
		if e.End <= m.log.Durable() {
			return m.peers.reachesFloor(positionOf(e))
		}
	}
	return false
}

func (ps *peerSet) reachesFloor(last position) bool {
	return !slices.ContainsFunc(ps.all, func(p *peer) bool { return last.before(p.report.last) })
}

// mayVoteFor reports whether Raft may judge a candidate by this member's own log.
func (m *Member) mayVoteFor(last position) bool {
	return m.window.vote.Intact || m.peers.reachesFloor(last)
}

// eligible reports whether this member may become the leader.
func (m *Member) eligible() bool {
	return m.window.vote.Intact && !m.window.unanchored() && m.store.Suspect() == "" && m.role.Stop() == role.StopNot
}

// lostEntries begins a recovery because the leader holds an acknowledgement beyond this log.
func (m *Member) lostEntries(acknowledged index) {
	m.env.Emit(event.Event{Kind: event.ClaimBroken, Broker: m.id, Text: fmt.Sprintf(
		"the log ends at entry %d, but entry %d was acknowledged: a restored backup, or a disk that lost synced writes", m.window.last().Index, acknowledged)})
	if m.role.Master() {
		m.LoseRole("the log has lost entries")
	}
	m.saveVote(storage.RaftVote{Term: m.window.term(), For: m.window.vote.For})
	m.raft, m.leader = nil, 0
}

// rememberLog raises the floor to the log that is about to be discarded. This member
// knows what it held, so it need not wait for reports, also after a restart.
func (m *Member) rememberLog() {
	floor, vote := m.peers.raiseFloor(positionOf(m.window.last())), storage.RaftVote{Term: m.window.term(), For: m.window.vote.For}
	if m.window.last().Level >= feature.DiscardedLog || m.window.vote.FloorTerm != 0 {
		vote.FloorTerm, vote.FloorIndex = floor.term, floor.index
	}
	m.saveVote(vote)
}

// raiseFloor lets each peer count as having reported at least an entry, and returns the floor.
func (ps *peerSet) raiseFloor(least position) (floor position) {
	for _, p := range ps.all {
		if p.report.last.before(least) {
			p.report = report{true, least}
		}
		if floor.before(p.report.last) {
			floor = p.report.last
		}
	}
	return floor
}
