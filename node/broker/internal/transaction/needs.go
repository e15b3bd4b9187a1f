package transaction

import (
	"lockstep/node"
	"lockstep/node/broker/internal/pending"
)

// Producers is what this package needs of the connected clients.
type Producers interface {
	ProducerSession(group, topic string, turn uint64) (node.SessionID, bool)
}

// Timers delays a committed message that asks for it.
type Timers interface {
	Schedule(m *pending.Message) *pending.Message
}
