package storage

import (
	"bytes"
	"errors"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// Either file's loss keeps the store from demanding a property CRC of its last record.
func TestZeroedPropertiesEndTheLog(t *testing.T) {
	beginsSegment := false
	for records := 2; !beginsSegment; records++ {
		whole, a := wholeStore(t, records-1)
		a.append(message("A", 0, body(records)))
		a.sync()
		last, _ := DecodeRecord(a.stored[records-1])
		beginsSegment = last.Physical%testSegment == 0
		if records > 2 && !beginsSegment {
			continue
		}
		for _, name := range []string{storefs.NameStore, storefs.NameAbort} {
			for lost := 1; lost <= len(last.Properties); lost++ {
				fsys := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
				for i := len(last.Raw) - lost; i < len(last.Raw); i++ {
					spoilLog(t, fsys, last.Physical+ha.LogOffset(i), last.Raw[i])
				}
				if err := fsys.Remove(name); err != nil {
					t.Fatal(err)
				}
				if _, rec, err := Open(fsys, repairOptions(2)); err != nil || rec.End != last.Physical {
					t.Fatalf("without %s and %d bytes: the log ends at %d, want %d: %v", name, lost, rec.End, last.Physical, err)
				}
			}
		}
	}
}

func TestNoReadReturnsZeroedProperties(t *testing.T) {
	fsys, a := wholeStore(t, 12)
	a.s.puller.Reader.CRCFrom.Store(-1) // as after the loss of the store file
	r, _ := DecodeRecord(a.stored[6])
	for i := len(r.Raw) - 10; i < len(r.Raw); i++ {
		spoilLog(t, fsys, r.Physical+ha.LogOffset(i), r.Raw[i])
	}
	_, pullErr := a.consume(string(r.Topic), r.QueueID)
	for name, err := range map[string]error{
		"pull": pullErr,
		"read": a.do(Op{Kind: OpRead, Off: r.Physical, Max: 1}).Err,
		"copy": a.do(Op{Kind: OpCopy, Off: r.Physical, Max: 1}).Err,
	} {
		if damage := LogDamage(err); damage == nil || damage.Log != r.Physical {
			t.Errorf("%s: %v, want damage at %d", name, err, r.Physical)
		}
	}
}

func TestLostLogIsGivenUpOnlyIfItsBrokerCanLead(t *testing.T) {
	for _, c := range []struct {
		member string
		first  ha.LogOffset
		gone   bool
	}{{"", 0, true}, {"", testSegment, true}, {"g/n0", 0, true}, {"g/n0", testSegment, false}} {
		fsys, o := vfs.NewMem(vfs.MemOptions{}), repairOptions(1)
		o.RaftMember = c.member
		a := openStore(t, fsys, o)
		a.must(Op{Kind: OpReset, Off: c.first})
		a.end, a.synced, a.filed = c.first, c.first, c.first
		a.fill(3)
		a.stop()
		if err := fsys.Remove(storefs.SegmentName(storefs.DirCommitLog, int64(c.first))); err != nil {
			t.Fatal(err)
		}
		r := openStore(t, fsys, o).do(Op{Kind: OpSkip, Off: c.first})
		if gone := r.Err == nil && r.Skip.Gone; gone != c.gone || errors.Is(r.Err, ErrCorrupt) == c.gone {
			t.Errorf("%+v: %+v, %v", c, r.Skip, r.Err)
		}
	}
}

func TestPropertiesMayEndInZerosInALogWithoutChecksums(t *testing.T) {
	fsys, plain := vfs.NewMem(vfs.MemOptions{}), repairOptions(1)
	plain.RequirePropCRC = false
	a := openStore(t, fsys, plain)
	for a.end < 2*testSegment {
		a.append(Draft{Topic: "A", Body: []byte(body(9)), Properties: []byte("k\x01v\x00\x00")})
	}
	a.sync()
	_, rec, err := Open(fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing), repairOptions(2))
	if err != nil || rec.Hole != nil || rec.End != a.end {
		t.Fatalf("the log ends at %d of %d: %+v, %v", rec.End, a.end, rec.Hole, err)
	}
}

// withOnlyThePreparedSegment opens a store that has lost all its written segments.
func withOnlyThePreparedSegment(t *testing.T, records int, clean bool) *appender {
	fsys, a := wholeStore(t, records)
	next := int64(a.end)/testSegment*testSegment + testSegment
	a.must(Op{Kind: OpPrepare, Off: ha.LogOffset(next)})
	if clean {
		a.stop()
	}
	fsys = fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
	var err error
	for base := int64(0); base < next; base += testSegment {
		err = errors.Join(err, fsys.Remove(storefs.SegmentName(storefs.DirCommitLog, base)))
	}
	if err != nil {
		t.Fatal(err)
	}
	a = openStore(t, fsys, repairOptions(2))
	if h := a.rec.Hole; h == nil || h.Damage.Log != 0 || !h.Tail {
		t.Fatalf("%d records, clean %v: the log begins at %d, with the hole %+v", records, clean, a.rec.Min, h)
	}
	return a
}

func TestPreparedSegmentHidesNoLostLog(t *testing.T) {
	for _, records := range []int{12, 120} {
		_, peer := wholeStore(t, records)
		for clean, claim := range map[bool]ha.Claim{true: ha.ClaimHolds, false: ha.ClaimBroken} {
			a := withOnlyThePreparedSegment(t, records, clean)
			rec := &a.rec
			for try := 0; rec.Hole != nil && try < 20; try++ {
				if _, err := a.repairFrom(peer, rec.Hole.Damage.Log); err != nil {
					t.Fatal(err)
				}
				rec = a.must(Op{Kind: OpReopen}).Recovered
			}
			if rec.Hole != nil || rec.Min != 0 || rec.End != peer.end || rec.Claim != claim {
				t.Errorf("%d records, clean %v: [%d, %d) of %d, claim %v, hole %+v", records, clean, rec.Min, rec.End, peer.end, rec.Claim, rec.Hole)
			}

			a = withOnlyThePreparedSegment(t, records, clean)
			if rec = a.must(Op{Kind: OpReopen, Name: string(ReopenCutting)}).Recovered; rec.Hole != nil || rec.End != 0 {
				t.Errorf("%d records, clean %v: after one cut the log ends at %d, with the hole %+v", records, clean, rec.End, rec.Hole)
			}
		}
	}
}

// The floor lies behind the last record that a queue lists, and more may have followed.
func TestSkipOfALostEndWarnsAfterACrash(t *testing.T) {
	for _, c := range []struct{ clean, short bool }{{true, false}, {true, true}, {false, false}, {false, true}} {
		fsys, a := wholeStore(t, 3)
		if c.clean {
			a.stop()
		} else {
			a.listQueuesNow(a.end)
			a.fill(1)
			a.sync()
		}
		fsys = fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		at := physical(a.stored[2])
		if c.short {
			shortenSegment(t, fsys, at+MinRecord)
		} else {
			for i, b := range bytes.Join(a.stored[2:], nil) {
				spoilLog(t, fsys, at+ha.LogOffset(i), b)
			}
		}
		if plan := openStore(t, fsys, repairOptions(2)).must(Op{Kind: OpSkip, Off: at}).Skip; plan.Unaccounted == c.clean {
			t.Errorf("%+v: the plan is %+v", c, plan)
		}
	}
}

// shortenSegment lets a segment's file end at a log offset.
func shortenSegment(t *testing.T, fsys *vfs.Mem, at ha.LogOffset) {
	f, err := fsys.Open(storefs.SegmentName(storefs.DirCommitLog, int64(at-at%testSegment)))
	succeed(t, err)
	succeed(t, errors.Join(f.Truncate(int64(at%testSegment)), f.Sync(), f.Close()))
}

func TestCrashWhileSpaceIsFreedKeepsTheClaim(t *testing.T) {
	for steps := range uint64(4) {
		fsys, a := wholeStore(t, 3)
		fsys.StopAfter(fsys.OpCount() + steps)
		_, _ = a.s.log.Deallocate(int64(a.end), testSegment) // it fails where the disk stops
		fsys.Crash(vfs.ProcessExit, nil)
		if rec := openStore(t, fsys, repairOptions(2)).rec; rec.Claim != ha.ClaimHolds || rec.End != a.end {
			t.Errorf("after %d steps the log ends at %d of %d: %s", steps, rec.End, a.end, rec.Broken)
		}
	}
}
