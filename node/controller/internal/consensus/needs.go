package consensus

import (
	"lockstep/node"
	"lockstep/node/controller/internal/state"
)

// Duties is the leader's work beside Raft.
type Duties interface {
	// BeginTerm and EndTerm enclose a term of leading.
	BeginTerm(term uint64, now node.Time)
	EndTerm()
	// RecordApplied follows every applied command, on every controller.
	RecordApplied(cmd state.Command, out state.Outcome)
	// Unlock follows an applied command that this leader proposed in this term.
	Unlock(sequence uint64)
	// Heard lists the brokers that this controller hears.
	Heard(now node.Time) []byte
	// BetterLeader reports whether a follower that hears those brokers should lead, and whether
	// it hears all that this leader does.
	BetterLeader(now node.Time, heard []byte) (better, sure bool)
}
