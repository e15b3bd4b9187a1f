package metadata

import (
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/commitlog"
)

// Consumers is what this package needs of the connected consumers.
type Consumers interface {
	Online(group string) bool
}

// Store is what this package needs of the store around the log.
type Store interface {
	BrokerID() ha.BrokerID
	Save(s commitlog.SaveSlot, blob []byte)
	Suspect() string
	TakesCaches() bool
}
