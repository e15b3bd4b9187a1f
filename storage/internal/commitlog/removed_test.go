package commitlog

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"testing"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

const testSegment = 4 * vfs.PageSize

type testLog struct {
	*Log
	t    *testing.T
	disk *vfs.Mem
}

// filledLog returns a synced log of so many bytes.
func filledLog(t *testing.T, length int64, maxOpen int) testLog {
	t.Helper()
	disk := vfs.NewMem(vfs.MemOptions{})
	l := testLog{New(disk, testSegment, maxOpen), t, disk}
	l.must(vfs.MkdirAllSync(disk, storefs.DirCommitLog))
	l.must(vfs.MkdirAllSync(disk, storefs.DirLockstep))
	l.grow(length)
	l.must(l.Sync())
	return l
}

func (l testLog) must(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l testLog) grow(n int64) {
	l.t.Helper()
	l.must(l.Append(l.EndOffset(), [][]byte{bytes.Repeat([]byte{1}, int(n))}))
}

func (l testLog) holdsOpen(base int64) bool { return l.find(base).file != nil }

// Every way to lose the files, at every distance from a roll, and whichever of a sync, a roll and a listing comes first.
func TestNoOrderOfStepsClosesARemovedLog(t *testing.T) {
	removals := map[string]func(l testLog, name string){
		"rm": func(l testLog, name string) { l.must(l.disk.Remove(name)) },
		"mv": func(l testLog, name string) { l.must(l.disk.Rename(name, name[len(storefs.DirCommitLog)+1:])) },
		"rm -r": func(l testLog, name string) {
			l.must(l.disk.Remove(name))
			_ = l.disk.Remove(storefs.DirCommitLog) // it goes with its last file
		},
	}
	for how, remove := range removals {
		for _, length := range []int64{2*testSegment + 1, 3*testSegment - 1, 3 * testSegment} {
			for _, written := range []int64{0, 1, testSegment, 3 * testSegment} {
				for _, prepared := range []bool{false, true} {
					t.Run(fmt.Sprint(how, length, written, prepared), func(t *testing.T) {
						l := filledLog(t, length, 4)
						if prepared {
							l.must(l.Prepare(3 * testSegment))
						}
						for _, s := range l.segs {
							remove(l, l.SegmentFile(s.base))
						}
						l.grow(written)
						l.must(l.Sync())
						if how != "mv" && written > 0 && !l.Unlinked() {
							t.Error("the sync has not noticed the removal")
						}
						l.CloseRemoved(math.MaxInt64)
						if !l.Unlinked() {
							t.Fatal("the log is not unlinked")
						}
						for base := int64(0); base < length && how != "mv"; base += testSegment {
							if !l.holdsOpen(base) {
								t.Errorf("the last copy of the segment at %d is closed", base)
							}
						}
					})
				}
			}
		}
	}
}

func TestEmptiedStoreStaysEmpty(t *testing.T) {
	l := filledLog(t, testSegment/2, 4)
	for _, name := range []string{l.SegmentFile(0), storefs.DirCommitLog, storefs.DirLockstep} {
		l.must(l.disk.Remove(name))
	}
	if err := l.Prepare(testSegment); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the next segment: %v", err)
	}
	if _, err := l.disk.Stat(storefs.DirCommitLog); err == nil {
		t.Error("the folder is back")
	}
	if !l.holdsOpen(0) {
		t.Error("the last copy is closed")
	}
}

func TestOlderRemovedSegmentsAreFreed(t *testing.T) {
	l := filledLog(t, 2*testSegment+1, 4)
	l.must(l.disk.Remove(l.SegmentFile(0)))
	l.must(l.OverwritePages(0, []byte("repaired")))
	l.grow(2 * testSegment)
	l.must(l.Sync())
	removed := l.CloseRemoved(math.MaxInt64)
	if len(removed) != 1 || l.Unlinked() || l.holdsOpen(0) {
		t.Errorf("removed %v, unlinked %t, open %t", removed, l.Unlinked(), l.holdsOpen(0))
	}
}

func TestTheLogsOwnRemovalsLeaveItLinked(t *testing.T) {
	l := filledLog(t, 3*testSegment, 4)
	l.grow(testSegment + 1)
	l.must(l.CutFiles(2*testSegment + 1))
	_, err := l.Expire(2 * testSegment)
	l.must(err)
	l.grow(testSegment)
	l.must(l.Sync())
	empty := filledLog(t, 0, 4)
	empty.must(empty.Rebase(5 * testSegment))
	for _, l := range []testLog{l, empty} {
		if removed := l.CloseRemoved(math.MaxInt64); len(removed) > 0 || l.Unlinked() {
			t.Errorf("removed %v, unlinked %t", removed, l.Unlinked())
		}
	}
}

// Readers of old segments must not push out the file that the next append needs.
func TestTheNewestSegmentStaysOpen(t *testing.T) {
	l := filledLog(t, 8*testSegment+1, 4)
	for base := int64(0); base < 8*testSegment; base += testSegment {
		l.must(l.DropCache(base, base+1))
	}
	l.must(l.disk.Remove(l.SegmentFile(8 * testSegment)))
	l.grow(1)
	l.must(l.Sync())
	if !l.Unlinked() {
		t.Error("the log is not unlinked")
	}
}

type uncountedFS struct{ vfs.FS }

type uncountedFile struct{ vfs.File }

func (u uncountedFS) Create(name string) (vfs.File, error) {
	f, err := u.FS.Create(name)
	return uncountedFile{f}, err
}

func (uncountedFile) Unlinked() bool { return true }

func TestFileSystemWithoutLinkCounts(t *testing.T) {
	l := filledLog(t, 0, 4)
	l.fsys = uncountedFS{l.disk}
	l.grow(testSegment + 1)
	l.must(l.Sync())
	if l.Unlinked() {
		t.Error("the log is unlinked")
	}
}
