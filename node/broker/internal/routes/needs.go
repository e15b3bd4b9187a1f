package routes

import (
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

// Metadata is what this package needs of the metadata tables.
type Metadata interface {
	// RegistrationGeneration rises whenever the whole table has to be registered again.
	RegistrationGeneration() uint64
	// TakeTopicUpdates returns the other changes since the last call, in order, each as a table of one topic.
	TakeTopicUpdates() []wire.TopicConfigWrapper
	// EmptyTopicTable is TopicTable without its rows, for TopicListing to fill.
	EmptyTopicTable() wire.TopicConfigWrapper
	// TopicListing has the rows of TopicTable, already encoded.
	TopicListing() metadata.Listing
	// TopicTable has the replicated topics, and those that exist by configuration.
	TopicTable() wire.TopicConfigWrapper
}
