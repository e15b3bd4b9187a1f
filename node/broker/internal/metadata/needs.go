package metadata

import (
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/commitlog"
)

// Consumers is what this package needs of the connected consumers.
type Consumers interface {
	Online(group string) bool
}

// Polls is what this package needs of the long polls. One that waits with a filter moves no offset,
// but the messages that it has rejected are no backlog.
type Polls interface {
	// PassedOver is the end of the messages from an offset on that a group's waiting polls have rejected.
	PassedOver(k OffsetKey, queue int32, from int64) (to int64)
}

// Store is what this package needs of the store around the log.
type Store interface {
	BrokerID() ha.BrokerID
	Save(s commitlog.SaveSlot, blob []byte)
	Suspect() string
	TakesCaches() bool
}
