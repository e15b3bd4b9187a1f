package routes

import (
	"lockstep/node/wire"
)

// Metadata is what this package needs of the metadata tables.
type Metadata interface {
	RegistrationGeneration() uint64
	TakeTopicUpdates() []wire.TopicConfigWrapper
	TopicTable() wire.TopicConfigWrapper
}
