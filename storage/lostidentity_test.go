package storage

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// storeWithout returns a used store that was stopped or crashed, and then lost files.
func storeWithout(t *testing.T, clean bool, lost ...string) (vfs.FS, *appender) {
	t.Helper()
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	a.must(Op{Kind: OpSave, Name: NameHighestEpoch, Blob: EncodeHighestEpoch(3, "")})
	a.fill(10)
	a.sync()
	a.file()
	if clean {
		a.stop()
	} else if err := a.s.Close(); err != nil {
		t.Fatal(err)
	}
	for _, name := range lost {
		if err := fsys.Remove(name); err != nil {
			t.Fatal(err)
		}
	}
	return fsys, a
}

func TestIdentitySurvivesLostFile(t *testing.T) {
	for _, c := range []struct {
		clean bool
		lost  []string
	}{
		{false, []string{storefs.NameStore}}, {false, []string{storefs.NameBoot}}, {false, []string{NameHighestEpoch}},
		{true, []string{storefs.NameStore}}, {true, []string{storefs.NameBoot}}, {true, []string{storefs.NameStore, storefs.NameBoot}},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			fsys, a := storeWithout(t, c.clean, c.lost...)
			for boot := ha.Boot(2); boot <= 3; boot++ {
				b := openStore(t, fsys, testOptions(uint64(boot)))
				if id := b.rec.Identity; id.Store != a.rec.Identity.Store || id.Boot != boot || b.rec.Claim != ha.ClaimHolds {
					t.Errorf("%+v with claim %v, want boot %d of %s", id, b.rec.Claim, boot, a.rec.Identity.Store)
				}
				b.checkContents(a.stored)
				b.stop()
			}
		})
	}
}

// The boot file of the first release does not name its store.
func TestUnknownStoreIDStopsWithRemedy(t *testing.T) {
	fsys, a := storeWithout(t, false, storefs.NameStore)
	if err := vfs.WriteAtomic(fsys, storefs.NameBoot, sidefile.Encode("boot", sidefile.FieldInt("boot", 1))); err != nil {
		t.Fatal(err)
	}
	if _, _, err := Open(fsys, testOptions(2)); !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "remove "+storefs.NameBoot) {
		t.Fatalf("got %v, want a refusal with its remedy", err)
	}
	if err := fsys.Remove(storefs.NameBoot); err != nil {
		t.Fatal(err)
	}
	openStore(t, fsys, testOptions(3)).checkContents(a.stored)
}
