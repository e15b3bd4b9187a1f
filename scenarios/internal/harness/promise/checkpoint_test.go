package promise

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage"
)

func TestOnlyADamagedSlaveMayLackItsCheckpoint(t *testing.T) {
	model := tables{rows: map[Row]string{}}
	part := func(at ha.LogOffset, number uint32) {
		model.apply(at, storage.MetaHeader{Version: 1, Checkpoint: true, ID: 1, Part: number, Parts: 2}.Append(nil))
	}
	part(100, 1)
	part(200, 2)
	part(300, 1) // this checkpoint stays incomplete
	for _, x := range []struct {
		first                    ha.LogOffset
		serving, harmed, excused bool
	}{
		{first: 200, harmed: true, excused: true},
		{first: 100, harmed: true},
		{first: 200, harmed: true, serving: true},
		{first: 200},
	} {
		if model.awaitsCheckpoint(x.first, x.serving, x.harmed) != x.excused {
			t.Errorf("%+v", x)
		}
	}
}
