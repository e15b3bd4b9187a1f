package monitor

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
)

// Term describes the broker's latest time as master.
type Term struct {
	Began     node.Now
	FirstSend time.Duration // from Began to the first SEND_OK; 0 until then
	PeakSet   int           // largest size of the set
	epoch     ha.MasterEpoch
	acked     int64 // SEND_OK answers before Began
}

// Note records the state of a serving master.
func (t *Term) Note(now node.Now, epoch ha.MasterEpoch, set int, acked int64) {
	if t.epoch != epoch {
		*t = Term{Began: now, epoch: epoch, acked: acked}
	}
	t.PeakSet = max(t.PeakSet, set)
	if t.FirstSend == 0 && acked > t.acked {
		t.FirstSend = max(1, now.Mono.Sub(t.Began.Mono))
	}
}
