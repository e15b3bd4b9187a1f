package model

import (
	"fmt"
	"slices"
)

// pad fills the last place of a segment. Padding names no epoch, so it counts to the one
// before it. A power loss or a partial transfer can separate it from the next entry.
func (w *Walk) pad(b *broker) {
	if n := w.rules.Segment; n > 0 && len(b.log)%n == n-1 {
		b.log = append(slices.Clip(b.log), entry{epoch: lastEpoch(b.log)})
	}
}

// checkPrefix compares what slave i kept in a handshake with the log of its master.
func (w *Walk) checkPrefix(i int, b, m *broker) {
	if w.rules.Segment > 0 && !slices.Equal(b.log, m.log[:len(b.log)]) {
		w.Loss = fmt.Sprintf("the log of %d differs from its master's below the consistent point", i)
	}
}
