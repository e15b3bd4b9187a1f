package storage

import (
	"slices"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/vfs"
)

// Recovery needs no epoch file when barriers have shortened their lists (P24).
func TestEpochsComeFromShortBarriers(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	var want ha.Epochs
	for i, listed := range []int{0, 1, 0, 1, 2, 0} {
		b := Barrier{Epoch: ha.MasterEpoch(i + 1), Store: a.rec.Identity.Store, Start: a.end, Clean: i%2 == 0, Recent: want[i-listed:]}
		a.append(BarrierDraft(b, Host{}, 1))
		want = want.Append(b.Epochs().Last())
	}
	a.sync()
	a.file()
	a.stop()
	if got := openStore(t, fsys, testOptions(2)).rec.Epochs; !slices.Equal(got, want) {
		t.Errorf("epochs %v, want %v", got, want)
	}
}
