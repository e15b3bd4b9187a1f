package dledger

import (
	"fmt"
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/storage"
)

// A member that discards its log after retention knows what it held, unless it was rolled back without a proof. So its
// peers' reports stay in its floor. They may name uncommitted entries that only one peer holds, and without that peer the
// others could elect nobody. After a wait, the member therefore believes its own log.

// holderWait is how many election time-outs a majority waits for a member that reaches the floor.
const holderWait = 30

// rememberLog raises the floor to the log that is about to be discarded. This member
// knows what it held, so it need not wait for reports, also after a restart.
func (m *Member) rememberLog() {
	was, own := m.window.vote, positionOf(m.window.last())
	m.guard.RecoverTo(own.raft())
	if own.raft().Before(discardedEnd(was).raft()) {
		own = discardedEnd(was)
	}
	vote := withoutVote(was)
	if was.Intact || was.Discarded {
		vote.Discarded, vote.OwnTerm, vote.OwnIndex = true, own.term, own.index
	}
	m.saveFloor(vote)
}

func discardedEnd(v storage.RaftVote) position { return position{v.OwnTerm, v.OwnIndex} }

func (m *Member) saveFloor(vote storage.RaftVote) {
	floor, _ := m.guard.Floor()
	vote.FloorTerm, vote.FloorIndex = ha.MasterEpoch(floor.Term), index(floor.Index)
	m.saveVote(vote)
}

// lacksHolder reports a majority that has no leader, and in which only reports keep this member from voting.
func (m *Member) lacksHolder() bool {
	vote := m.window.vote
	if !vote.Discarded || m.leader != 0 || 1+m.peers.countReachable() < m.peers.majority() {
		return false
	}
	floor, known := m.guard.Floor()
	holds := func(p *peer) bool { return p.reachable() && !p.status.last.raft().Before(floor) }
	return known && discardedEnd(vote).raft().Before(floor) && !slices.ContainsFunc(m.peers.all, holds)
}

// awaitHolder counts one tick of that wait.
func (m *Member) awaitHolder() {
	if !m.lacksHolder() {
		m.holderTicks = 0
		return
	}
	if m.holderTicks++; m.holderTicks < holderWait*electionTicks {
		return
	}
	own := discardedEnd(m.window.vote)
	m.guard.LowerFloor(own.raft())
	m.saveFloor(m.window.vote)
	m.env.Emit(event.Event{Kind: event.FloorLowered, Broker: m.id, Text: fmt.Sprintf(
		"the member with the longest log has been away for %v: this one now votes for any log that reaches its own discarded one, which ended at entry %d",
		holderWait*m.o.DLegerElectionTimeout, own.index)})
}
