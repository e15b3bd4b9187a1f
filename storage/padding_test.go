package storage

import (
	"bytes"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// paddingAt is the header of padding that begins at a log offset.
func paddingAt(at ha.LogOffset) []byte {
	b := make([]byte, testSegment-at%testSegment)
	Blank(b)
	return b[:BlankHeader]
}

// misdirect puts bytes into the log behind the store's back.
func misdirect(t *testing.T, fsys vfs.FS, at ha.LogOffset, b []byte) {
	f, err := fsys.Open(storefs.SegmentName(storefs.DirCommitLog, int64(at-at%testSegment)))
	succeed(t, err)
	_, err = f.WriteAt(b, int64(at%testSegment))
	succeed(t, err)
	succeed(t, f.Sync())
	succeed(t, f.Close())
}

// firstPadding is where the first segment's padding begins.
func firstPadding(a *appender) (at ha.LogOffset) {
	for _, b := range a.stored {
		if end := physical(b) + ha.LogOffset(len(b)); end < testSegment {
			at = end
		}
	}
	return at
}

func TestPaddingOverAnyRecordIsRepaired(t *testing.T) {
	for _, belowFloor := range []bool{true, false} {
		whole := vfs.NewMem(vfs.MemOptions{})
		peer := openStore(t, whole, repairOptions(1))
		peer.fill(60)
		if peer.sync(); belowFloor {
			peer.file()
			peer.checkpoint()
		}
		for i, b := range peer.stored {
			fsys := whole.CrashClone(vfs.ProcessExit, vfs.KeepNothing)
			misdirect(t, fsys, physical(b), paddingAt(physical(b)))
			a, err := recoverFrom(t, fsys, peer)
			if err != nil || !bytes.Equal(a.readLog(), peer.readLog()) {
				t.Fatalf("record %d, below the floor %v: the log differs, or: %v", i, belowFloor, err)
			}
		}
	}
}

func TestFalsePaddingReachesNoReader(t *testing.T) {
	fsys, a := wholeStore(t, 60)
	hit, _ := DecodeRecord(a.stored[7])
	misdirect(t, fsys, hit.Physical, paddingAt(hit.Physical))
	for name, op := range map[string]Op{
		"replication": {Kind: OpRead, Max: 1 << 20},
		"a copy":      {Kind: OpCopy, Off: hit.Physical, Max: 1},
		"a pull":      {Kind: OpPull, Pull: PullArgs{Topic: string(hit.Topic), Queue: hit.QueueID, Offset: hit.QueueOffset, MaxMsgs: 1, MaxBytes: 1, Limit: a.end}},
	} {
		if d := LogDamage(a.do(op).Err); d == nil || d.Log != hit.Physical {
			t.Errorf("%s finds %v, want damage at %d", name, d, hit.Physical)
		}
	}
	if lost := a.must(Op{Kind: OpSkip, Off: hit.Physical, Name: "gone"}).Entries; len(lost) != 1 {
		t.Errorf("a skip gives up %v, want one record", lost)
	}
}

// paddedStore has room for a record in the padding of its first segment.
func paddedStore(t *testing.T) (*vfs.Mem, *appender) {
	fsys, a := wholeStore(t, 6)
	for a.end < testSegment {
		a.append(message("A", 0, string(make([]byte, 3000))))
	}
	a.sync()
	a.file()
	a.checkpoint()
	return fsys, a
}

func TestRotInPaddingIsHarmless(t *testing.T) {
	whole, a := paddedStore(t)
	fsys := whole.CrashClone(vfs.ProcessExit, vfs.KeepNothing)
	spoilLog(t, fsys, firstPadding(a)+BlankHeader+1, 0x40)
	if _, rec, err := Open(fsys, repairOptions(2)); err != nil || rec.Hole != nil || rec.End != a.end || rec.Claim != ha.ClaimHolds {
		t.Fatal(rec.Hole, rec.End, rec.Broken, err)
	}
}

// The end of another segment's last record has landed in the padding, with that segment's padding.
func TestSkipClearsPaddingThatHoldsAStrayRecord(t *testing.T) {
	fsys, a := paddedStore(t)
	at, stray := firstPadding(a), a.stored[0][len(a.stored[0])-30:]
	misdirect(t, fsys, at+BlankHeader, append(bytes.Clone(stray), paddingAt(at+BlankHeader+30)...))
	if lost := a.must(Op{Kind: OpSkip, Off: at, Name: "gone"}).Entries; len(lost) != 0 {
		t.Errorf("a skip gives up %v, want nothing", lost)
	}
	a.must(Op{Kind: OpCopy, Max: testSegment})
}
