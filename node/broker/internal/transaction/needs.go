package transaction

import (
	"lockstep/node"
	"lockstep/node/broker/internal/pending"
)

// Producers is what this package needs of the connected clients.
type Producers interface {
	// ProducerSession returns the connection of a member that may publish to the topic. Successive turns go through the
	// members.
	ProducerSession(group, topic string, turn uint64) (node.SessionID, bool)
}

// Timers delays a committed message that asks for it.
type Timers interface {
	// Schedule returns the held form of a message, or nil if it asks for no delay. It stores nothing.
	Schedule(m *pending.Message) *pending.Message
}
