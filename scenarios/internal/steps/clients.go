package steps

import (
	"time"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
)

// AskBrokers sends a request to every broker of the first group.
func AskBrokers(r *harness.Run, f wire.Frame, answer func(broker string, f *wire.Frame)) {
	for i := range r.Setup.Replicas {
		name := harness.BrokerNode(0, i)
		r.Post.Post(harness.Addr(name, harness.BrokerPort), f, func(f *wire.Frame) { answer(name, f) })
	}
}

// EverySecond calls do once a second during [from, to) from now.
func EverySecond(r *harness.Run, from, to time.Duration, do func()) {
	for d := from; d < to; d += time.Second {
		r.After(d, do)
	}
}

// Names of the reader that comes late.
const (
	LateNode    = "late"
	LateWatcher = 9
)
