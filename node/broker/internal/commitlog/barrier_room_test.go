package commitlog

import (
	"math"
	"testing"

	"lockstep/storage"
)

func TestLargestBarrierFitsItsRoom(t *testing.T) {
	draft := storage.BarrierDraft(storage.Barrier{Epoch: math.MaxInt32, Master: math.MaxInt64, Boot: math.MaxUint32,
		Store: "00112233445566778899aabbccddeeff", Start: math.MaxInt64}, storage.Host{V6: true}, 1)
	rec, err := storage.PrepareRecord(nil, &draft)
	if err != nil {
		t.Fatal(err)
	}
	if _, blank := storage.NeedsBlank(0, rec.Size(), BarrierRoom); blank {
		t.Errorf("a barrier of %d bytes does not fit into %d", rec.Size(), BarrierRoom)
	}
}
