package dledger

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
)

const (
	// maxStall is how long a leader with a damaged log may be stalled before it falls silent.
	maxStall = 30 * time.Second
	// silentTimeouts is the length of that silence, in election time-outs. It ends because the others
	// may be unable to elect anybody, and because a replaced leader learns of that from their answers.
	silentTimeouts = 10
)

// stall is a time in which a leader has uncommitted entries, and neither its commit index nor any
// follower advances. A follower that catches up needs the heartbeats to go on fetching.
type stall struct {
	commit index
	since  node.Time // 0: there is no stall
}

// copied is how far a follower has come. Within a large entry only its fetch offset moves.
type copied struct {
	match       index
	fetchOffset ha.LogOffset
}

// observe notes the group's progress since the last call, and returns how long the stall has lasted.
func (s *stall) observe(now node.Time, commit index, followers []*peer) time.Duration {
	if s.since == 0 || s.commit != commit {
		*s = stall{commit: commit, since: now}
	}
	for _, p := range followers {
		if p.match > p.observed.match || p.fetchOffset > p.observed.fetchOffset {
			s.since = now
		}
		p.observed = copied{p.match, p.fetchOffset}
	}
	return now.Sub(s.since)
}

// silentForDamage reports whether the leader leaves out this tick's heartbeats. A follower cannot fetch past
// a damaged record or a gap, so it never becomes fit for a hand-over. While it hears heartbeats, it also
// refuses its vote to a member that has those records.
func (m *Member) silentForDamage() bool {
	if !m.role.Master() || m.window.commit == m.window.last().Index {
		m.stall = stall{}
		return false
	}
	stalled := m.stall.observe(m.env.Now.Mono, m.window.commit, m.peers.all)
	damaged := m.store.Damage() != "" || m.log.Gap() > 0
	period := maxStall + silentTimeouts*m.o.DLegerElectionTimeout
	return damaged && stalled%period >= maxStall
}
