package consume

import (
	"lockstep/node"
	"lockstep/node/broker/internal/replog"
)

// Answerer sends the answer of a request that has waited.
type Answerer interface {
	Answer(now node.Now, w replog.Waiter, v replog.Verdict)
}
