package dledger_test

import (
	"slices"
	"testing"

	"lockstep/node/wire"
)

func TestNoAppendCarriesAWholeBurst(t *testing.T) {
	const batchSize, bodySize = 4 << 10, 4 << 10
	g := newGroup(t, 1)
	for _, m := range g.members {
		m.options.HATransferBatchSize = batchSize
	}
	g.start(0, 1, 2)
	largest := 0
	g.tamper = func(f *wire.Frame) { largest = max(largest, len(f.Body)) }
	g.send("orders", wire.CodeSuccess, slices.Repeat([][]byte{make([]byte, bodySize)}, 200)...)
	g.wantConverged()
	if largest < bodySize || largest > 2*(batchSize+bodySize) {
		t.Errorf("the largest frame has %d bytes", largest)
	}
}
