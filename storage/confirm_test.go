package storage

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

func TestConfirmOffsetWithoutAFloor(t *testing.T) {
	crashed, a := crashedStore(t, 10)
	third, fifth := physical(a.stored[2]), physical(a.stored[4])
	for name, c := range map[string]struct{ confirm, flushed, want ha.LogOffset }{
		"both agree":               {fifth, fifth, fifth},
		"both agree beyond an end": {a.end + 9, a.end + 9, a.end},
		"at an earlier record":     {third, fifth, third},
		"at the end":               {a.end, a.end + 9, a.end},
		"within a record":          {third + 1, fifth, 0},
		"above the flushed offset": {fifth, third, 0},
		"both garbled":             {a.end + 5, a.end + 9, 0},
		"negative":                 {-1, fifth, 0},
	} {
		fsys := crashed.Clone()
		native := checkpoint.Native{Confirm: c.confirm, MasterFlushed: c.flushed}
		if err := vfs.WriteAtomic(fsys, storefs.NameCheckpoint, native.Encode(make([]byte, checkpoint.NativeBytes))); err != nil {
			t.Fatal(err)
		}
		if err := storefs.RemoveDurably(fsys, storefs.NameFloor); err != nil {
			t.Fatal(err)
		}
		if got := openStore(t, fsys, testOptions(2)).rec.Confirm; got != c.want {
			t.Errorf("%s: the confirm offset is %d, want %d", name, got, c.want)
		}
	}
}
