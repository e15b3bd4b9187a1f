package pop

import (
	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// Clock is the group clock, on which invisible times end.
type Clock interface {
	KeepTime(until metadata.Millis) node.Time
	Now() metadata.Millis
	Stamp(forced bool)
	When(t metadata.Millis) node.Time
}

// Consumers is what this package needs of the connected consumers.
type Consumers interface {
	CountPop(topic, group string, messages, bytes int)
	Members(group string) []string
	RefuseSelectors() *replog.Refusal
	Subscribed(group, topic string) bool
}

// Routes asks the name servers. done gets no route if none of them gives one in time.
type Routes interface {
	Lookup(topic string, done func(*wire.RouteData))
}
