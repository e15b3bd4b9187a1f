package dledger

import (
	"time"

	"lockstep/node"
)

const (
	// maxStall is how long a leader with a damaged log may commit nothing before it falls silent.
	maxStall = 30 * time.Second
	// silentTimeouts is the length of that silence, in election time-outs. It ends because the others
	// may be unable to elect anybody, and because a replaced leader learns of that from their answers.
	silentTimeouts = 10
)

// stall is a time in which a leader has uncommitted entries, and its commit index does not move.
type stall struct {
	commit index
	since  node.Time // 0: there is no stall
}

// silentForDamage reports whether the leader leaves out this tick's heartbeats. A follower cannot fetch past
// a damaged record, so it never becomes fit for a hand-over. While it hears heartbeats, it also refuses
// its vote to a member that has the record.
func (m *Member) silentForDamage() bool {
	now, commit := m.env.Now.Mono, m.window.commit
	if !m.role.Master() || commit == m.window.last().Index {
		m.stall = stall{}
		return false
	}
	if m.stall.since == 0 || m.stall.commit != commit {
		m.stall = stall{commit: commit, since: now}
	}
	period := maxStall + silentTimeouts*m.o.DLegerElectionTimeout
	return m.store.Damage() != "" && now.Sub(m.stall.since)%period >= maxStall
}
