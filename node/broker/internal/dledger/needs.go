package dledger

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/replog"
)

// Services are the parts of the broker that follow its role.
type Services struct {
	Routes    Routes
	Metadata  Metadata
	Consumers RoleListener
	Producers Answerer
	Forks     Forks
}

// Forks ends a member whose committed log contradicts the leader's.
type Forks interface {
	Fork(at ha.LogOffset, evidence string)
}

// Routes is what this package needs of the registration with the name servers.
type Routes interface {
	RegisterNow()
	Unregister()
}

// Metadata is what this package needs of the metadata tables.
type Metadata interface {
	RoleListener
	FlushCommits(now node.Now)
	WriteJSONTables()
}

// RoleListener is a part whose volatile state ends with the role.
type RoleListener interface{ RoleChanged(now node.Now) }

// Answerer sends the answer of a request that has waited.
type Answerer interface {
	Answer(now node.Now, w replog.Waiter, v replog.Verdict)
}
