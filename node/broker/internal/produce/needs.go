package produce

import (
	"lockstep/node"
)

// Consumers is what this package needs of the connected consumers.
type Consumers interface {
	HoldsLocks(now node.Now, group string) bool
	Pulls(group, topic string, queue int32) bool
}
