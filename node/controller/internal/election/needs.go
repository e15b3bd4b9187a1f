package election

import (
	"lockstep/node"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/state"
)

// Log is the replicated log.
type Log interface {
	// Ready reports whether this node leads and has applied all earlier terms.
	Ready() bool
	// CurrentTerm is the newest Raft term that this node knows, whether or not it leads.
	CurrentTerm() uint64
	// InDoubt reports whether the log may lack committed entries, and the records do not say so yet.
	InDoubt() bool
	// Propose writes a command, and answers from with its outcome. from and describe may be nil.
	Propose(now node.Now, cmd state.Command, from *env.Request, describe func(node.Now, state.Outcome) env.Answer) (sequence uint64, ok bool)
	// QueueRead calls serve when the state covers everything committed before now.
	QueueRead(now node.Now, r *env.Request, serve, expired func(node.Now))
}
