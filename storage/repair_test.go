package storage

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"lockstep/internal/ha"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/salvage"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/crashenum"
)

func repairOptions(seed uint64) Options {
	o := testOptions(seed)
	o.Repair, o.QueueSync = true, 1<<30 // recovery reads the whole log
	return o
}

// wholeStore is a running store of n records, all below the durable floor.
func wholeStore(t tester, n int) (*vfs.Mem, *appender) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, repairOptions(1))
	a.fill(n)
	a.sync()
	a.file()
	a.checkpoint()
	if err := a.s.queues.Sync(); err != nil {
		t.Fatal(err)
	}
	return fsys, a
}

// spoil changes a byte of a file on the platter and in the cache.
func spoil(t tester, fsys *vfs.Mem, name string, at int64, mask byte) {
	f, err := fsys.Open(name)
	if err == nil {
		err = errors.Join(f.Sync(), fsys.Rot(name, at, mask), f.DropCache(0, at+vfs.PageSize), f.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
}

func spoilLog(t tester, fsys *vfs.Mem, at ha.LogOffset, mask byte) {
	spoil(t, fsys, storefs.SegmentName(storefs.DirCommitLog, int64(at)/testSegment*testSegment), int64(at)%testSegment, mask)
}

// repairFrom copies peer's log from an offset, and returns how many records it replaced.
func (a *appender) repairFrom(peer *appender, at ha.LogOffset) (int64, error) {
	r := a.do(Op{Kind: OpRepair, Off: at, Blob: peer.must(Op{Kind: OpCopy, Off: at, Max: 1 << 20}).Bytes, Dispatched: ha.MaxLogOffset})
	return r.Offset, r.Err
}

// recoverFrom opens a store, and repairs each hole from peer.
func recoverFrom(t tester, fsys vfs.FS, peer *appender) (*appender, error) {
	s, rec, err := Open(fsys, repairOptions(2))
	for try := 0; err == nil && rec.Hole != nil && try < 20; try++ {
		a := &appender{t: t, s: s}
		if _, err = a.repairFrom(peer, rec.Hole.Damage.Log); err == nil {
			r := a.do(Op{Kind: OpReopen})
			if err = r.Err; err == nil {
				rec = *r.Recovered
			}
		}
	}
	if err == nil && (rec.Hole != nil || rec.End != peer.end || rec.Claim != ha.ClaimHolds) {
		err = fmt.Errorf("hole %v, end %d of %d, claim %q", rec.Hole, rec.End, peer.end, rec.Broken)
	}
	if err != nil {
		return nil, err
	}
	return newAppender(t, s, rec, repairOptions(2)), nil
}

func TestAnyDamageIsRepairedAtRecovery(t *testing.T) {
	whole, peer := wholeStore(t, 60)
	rapid.Check(t, func(t *rapid.T) {
		fsys := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		for _, at := range rapid.SliceOfNDistinct(rapid.Int64Range(0, int64(peer.end)-1), 1, 4, rapid.ID).Draw(t, "bytes") {
			// A crashed log that ends in a zero may have lost more, so its claim breaks.
			keepsEnd := func(mask byte) bool { return at != int64(peer.end)-1 || mask != PropertySeparator }
			spoilLog(t, fsys, ha.LogOffset(at), rapid.ByteRange(1, 255).Filter(keepsEnd).Draw(t, "mask"))
		}
		a, err := recoverFrom(t, fsys, peer)
		if err != nil {
			t.Fatal(err)
		}
		a.checkContents(peer.stored)
	})
}

// Without its store file, a store does not know that each record has a property CRC.
func TestCutOffRecordIsRepairedWithoutTheStoreFile(t *testing.T) {
	whole, peer := wholeStore(t, 12)
	last, _ := DecodeRecord(peer.stored[6])
	for at := last.Physical; at < last.End(); at++ {
		fsys := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		f, err := fsys.Open(storefs.SegmentName(storefs.DirCommitLog, int64(at)/testSegment*testSegment))
		if err == nil {
			err = errors.Join(f.Truncate(int64(at)%testSegment), f.Close(), fsys.Remove(storefs.NameStore))
		}
		if err != nil {
			t.Fatal(err)
		}
		s, rec, err := Open(fsys, repairOptions(2))
		if err != nil || rec.Hole == nil || rec.Hole.Damage.Log != last.Physical {
			t.Fatalf("cut after %d bytes of the record at %d: %+v, %v", at-last.Physical, last.Physical, rec.Hole, err)
		}
		a := &appender{t: t, s: s}
		if _, err := a.repairFrom(peer, last.Physical); err != nil || !bytes.Equal(a.must(Op{Kind: OpCopy, Off: last.Physical, Max: 1}).Bytes, last.Raw) {
			t.Fatalf("cut after %d bytes: not repaired: %v", at-last.Physical, err)
		}
	}
}

func TestLostPropertiesAreNoFork(t *testing.T) {
	_, peer := wholeStore(t, 12)
	fsys, a := wholeStore(t, 12)
	a.s.puller.Reader.CRCFrom.Store(-1) // as after the loss of the store file
	r, _ := DecodeRecord(peer.stored[6])
	for lost := 1; lost <= len(r.Properties); lost++ {
		for i := len(r.Raw) - lost; i < len(r.Raw); i++ {
			spoilLog(t, fsys, r.Physical+ha.LogOffset(i), r.Raw[i])
		}
		if n, err := a.repairFrom(peer, r.Physical); n != 1 || err != nil {
			t.Fatalf("%d bytes zeroed: repaired %d records, %v", lost, n, err)
		}
	}
}

func TestPullNamesTheDamagedRecord(t *testing.T) {
	_, peer := wholeStore(t, 12)
	fsys, a := wholeStore(t, 12)
	record, _ := DecodeRecord(a.stored[6])
	pull := Op{Kind: OpPull, Pull: PullArgs{Topic: string(record.Topic), Queue: record.QueueID, Offset: record.QueueOffset, MaxMsgs: 1, MaxBytes: 1, Limit: a.end}}
	for at := record.Physical; at < record.End(); at++ {
		spoilLog(t, fsys, at, 0x20)
		if d := LogDamage(a.do(pull).Err); d == nil || d.Log != record.Physical {
			t.Fatalf("byte %d of the record at %d: %v", at-record.Physical, record.Physical, d)
		}
		if n, err := a.repairFrom(peer, record.Physical); n != 1 || err != nil || !bytes.Equal(a.must(pull).Bytes, record.Raw) {
			t.Fatalf("byte %d: repaired %d records, %v", at-record.Physical, n, err)
		}
	}
}

func TestRepairSaysWhereTheDamageGoesOn(t *testing.T) {
	_, peer := wholeStore(t, 12)
	fsys, a := wholeStore(t, 12)
	first, second := physical(a.stored[4]), physical(a.stored[5])
	spoilLog(t, fsys, first+100, 1)
	spoilLog(t, fsys, second+100, 1)
	r := a.must(Op{Kind: OpRepair, Off: first, Blob: peer.stored[4], Dispatched: ha.MaxLogOffset})
	if r.Offset != 1 || r.Damage == nil || r.Damage.Log != second {
		t.Fatalf("repaired %d, then %v", r.Offset, r.Damage)
	}
}

func TestCrashDuringRepair(t *testing.T) {
	whole, peer := wholeStore(t, 12)
	start := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
	spoilLog(t, start, physical(peer.stored[5])+2, 1)
	report, err := crashenum.Run(crashenum.Config{
		Start: start, PerPoint: 8, Seed: 1, Torn: true,
		Program: func(fsys vfs.FS) error { _, err := recoverFrom(t, fsys, peer); return err },
		Check: func(s crashenum.State) error {
			a, err := recoverFrom(t, s.FS, peer)
			if err == nil {
				a.checkContents(peer.stored)
				_, rec, again := Open(s.FS.CrashClone(vfs.PowerLoss, vfs.KeepNothing), repairOptions(3))
				if again != nil || rec.Hole != nil {
					t.Errorf("a power loss undoes the repair: %+v, %v", rec.Hole, again)
				}
			}
			return err
		},
	})
	if err != nil || report.States < 10 {
		t.Fatal(report, err)
	}
}

func TestRepairNeverChangesValidRecords(t *testing.T) {
	fsys, a := wholeStore(t, 12)
	other := openStore(t, vfs.NewMem(vfs.MemOptions{}), repairOptions(2))
	other.wall++
	other.fill(12)
	at := physical(a.stored[4])
	spoilLog(t, fsys, at+100, 1)
	_, err := a.repairFrom(other, at)
	if fork, ok := errors.AsType[*ForkError](err); !ok || fork.At != physical(a.stored[5]) || LogDamage(a.do(Op{Kind: OpCopy, Off: at, Max: 1}).Err) == nil {
		t.Fatalf("another log's records were taken: %v", err)
	}
	if _, inside := errors.AsType[*ForkError](a.do(Op{Kind: OpVerify, Off: physical(a.stored[7]) + 9, Max: 1}).Err); !inside {
		t.Error("an offset inside a valid record passes for damage")
	}
}

func TestRepairAfterTruncationIsStale(t *testing.T) {
	_, peer := wholeStore(t, 12)
	_, a := wholeStore(t, 12)
	late := Op{ID: a.id, Kind: OpRepair, Off: 0, Blob: peer.must(Op{Kind: OpCopy, Max: 1 << 20}).Bytes, Dispatched: ha.MaxLogOffset}
	a.truncate(physical(a.stored[3]))
	if err := Do(a.s, late).Err; !errors.Is(err, ErrStale) {
		t.Fatal(err)
	}
}

// A message that no replica has blocks its own queue, after a crash too, until it is skipped.
func TestPassAndSkip(t *testing.T) {
	whole, peer := wholeStore(t, 24)
	lost, _ := DecodeRecord(peer.stored[18])
	fsys := whole.CrashClone(vfs.ProcessExit, vfs.KeepNothing)
	spoilLog(t, fsys, lost.Physical+2, 1)
	s, rec, err := Open(fsys, repairOptions(2))
	if err != nil || rec.Hole == nil || rec.Hole.Doubtful {
		t.Fatal(rec.Hole, err)
	}
	rec = *Do(s, Op{Kind: OpReopen, Name: string(ReopenPassing)}).Recovered
	if rec.Hole != nil || len(rec.Passed) != 1 || rec.End != peer.end {
		t.Fatalf("hole %v, passed %v, end %d", rec.Hole, rec.Passed, rec.End)
	}
	a := newAppender(t, s, rec, repairOptions(2))
	topic := string(lost.Topic)
	if got := a.pullAll("B", 1, a.end); len(got) != 4 || a.next[consumequeue.Key{Topic: topic, ID: lost.QueueID}] != lost.QueueOffset+1 {
		t.Fatalf("another queue has %d messages; queues end at %v", len(got), a.next)
	}
	pull := Op{Kind: OpPull, Pull: PullArgs{Topic: topic, Queue: lost.QueueID, Offset: lost.QueueOffset, MaxMsgs: 9, MaxBytes: 1 << 20, Limit: a.end}}
	if listed := a.must(Op{Kind: OpSkip, Off: lost.Physical}).Entries; len(listed) != 1 || LogDamage(a.do(pull).Err) == nil {
		t.Fatalf("a dry run lists %v, or has skipped", listed)
	}
	a.must(Op{Kind: OpSkip, Off: lost.Physical, Name: "gone"})
	if r := a.must(pull); r.Pull.Next != lost.QueueOffset+1 || len(r.Bytes) > 0 {
		t.Fatalf("the pull behind the skip: %+v", r.Pull)
	}
	if err := a.do(Op{Kind: OpSkip, Off: physical(peer.stored[3]), Name: "gone"}).Err; !errors.Is(err, ErrInvalid) {
		t.Errorf("a whole record is skipped: %v", err)
	}
	if n, err := peer.repairFrom(a, 0); n != 0 || err != nil {
		t.Errorf("a replica that has the message replaces %d records: %v", n, err)
	}
}

// A misdirected write has put another segment's padding over two records, and those behind them are whole.
func TestSkipPassesForeignPaddingAndKeepsValidRecords(t *testing.T) {
	fsys, a := wholeStore(t, 24)
	from, padding, whole := physical(a.stored[1]), physical(a.stored[2]), physical(a.stored[3])
	foreign := make([]byte, testSegment-int64(padding))
	Blank(foreign)
	spoilLog(t, fsys, from+2, 1)
	if err := a.s.log.OverwritePages(int64(padding), foreign[:BlankHeader]); err != nil {
		t.Fatal(err)
	}
	if lost := a.must(Op{Kind: OpSkip, Off: from, Name: "gone"}).Entries; len(lost) != 2 {
		t.Errorf("the skip gives up %v, want two records", lost)
	}
	if got := a.must(Op{Kind: OpCopy, Off: whole, Max: 1}).Bytes; !bytes.Equal(got, a.stored[3]) {
		t.Error("the skip has changed a valid record")
	}
}

func TestNoQueueEntryHidesItsMessage(t *testing.T) {
	for at := range int64(consumequeue.UnitBytes) {
		for _, mask := range []byte{1, 0x20, 0x80} {
			fsys, a := wholeStore(t, 24)
			want := a.pullAll("A", 0, a.end)
			first, _ := DecodeRecord(want[1])
			spoil(t, fsys, storefs.SegmentName(consumequeue.Dir("A", 0), 0), consumequeue.UnitBytes+at, mask)
			pull := PullArgs{Topic: "A", Offset: 1, MaxMsgs: 1, MaxBytes: 1, Limit: first.End(), Tags: []int64{TagHash(first.Tag())}}
			if r := a.do(Op{Kind: OpPull, Pull: pull}); !bytes.Equal(r.Bytes, want[1]) {
				t.Fatalf("byte %d, mask %x: %+v, %v", at, mask, r.Pull, r.Err)
			}
		}
	}
}

func TestDamagedEntryMisleadsNoSearch(t *testing.T) {
	for name, divide := range map[string]func(a *appender){
		"truncation": func(a *appender) { a.truncate(physical(a.stored[len(a.stored)-1])) },
		"retention":  func(a *appender) { a.must(Op{Kind: OpExpire, Off: testSegment}) },
	} {
		_, peer := wholeStore(t, 90)
		divide(peer)
		want := peer.pullAll("B", 2, peer.end)
		for off := range int64(15) {
			fsys, a := wholeStore(t, 90)
			file := storefs.SegmentName(consumequeue.Dir("B", 2), 0)
			entry, _ := fsys.CachedAt(file, off*consumequeue.UnitBytes+6, 1)
			if name == "retention" && entry[0] != 0 {
				spoil(t, fsys, file, off*consumequeue.UnitBytes+6, entry[0]) // it points into the first segment
			} else {
				spoil(t, fsys, file, off*consumequeue.UnitBytes+4, 1) // it points behind the end
			}
			if divide(a); !slices.EqualFunc(a.pullAll("B", 2, a.end), want, bytes.Equal) {
				t.Fatalf("%s with entry %d damaged leaves other messages", name, off)
			}
		}
	}
}

func TestTruncationsAreSalvaged(t *testing.T) {
	fsys, a := wholeStore(t, 80)
	var want [][]byte
	for range 70 {
		last := a.stored[len(a.stored)-1]
		if kept := a.truncate(physical(last)).Salvaged; kept == nil || kept.Messages != 1 || kept.Missing != "" {
			t.Fatalf("kept %+v", kept)
		}
		want = append(want, last)
	}
	var got [][]byte
	succeed(t, EachSalvaged(fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing), func(f *SalvagedFile) error {
		f.Messages(func(r *Record) { got = append(got, r.Raw) })
		return nil
	}))
	if !slices.EqualFunc(got, want[70-64:], bytes.Equal) {
		t.Fatalf("%d messages are kept, want the newest 64 cuts in order", len(got))
	}
}

func TestSalvagedRecordRepairsOnlyItself(t *testing.T) {
	whole, peer := wholeStore(t, 12)
	want, _ := DecodeRecord(peer.stored[8])
	twin := storedLater(t, want)
	before := whole.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
	peer.truncate(physical(peer.stored[7]))
	peer.truncate(physical(peer.stored[6])) // a newer cut, which lacks it
	kept := peer.must(Op{Kind: OpCopy, Off: want.Physical, Salvaged: true}).Bytes
	if inside := peer.must(Op{Kind: OpCopy, Off: want.Physical + 1, Salvaged: true}).Bytes; !bytes.Equal(kept, want.Raw) || inside != nil {
		t.Fatalf("the cuts give %d bytes at the record and %d inside it, want %d and none", len(kept), len(inside), len(want.Raw))
	}
	for at := want.Physical; at < want.End(); at++ {
		fsys := before.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		a := openStore(t, fsys, repairOptions(2))
		spoilLog(t, fsys, at, 1)
		op := Op{Kind: OpRepair, Off: want.Physical, Blob: twin, Dispatched: want.End(), Salvaged: true}
		if r := a.do(op); !errors.Is(r.Err, ErrInvalid) {
			t.Fatalf("damage at %d: another record is taken: %v", at, r.Err)
		}
		op.Blob = kept
		if r := a.do(op); r.Err != nil || !bytes.Equal(a.must(Op{Kind: OpCopy, Off: want.Physical, Max: 1}).Bytes, want.Raw) {
			t.Fatalf("damage at %d is not repaired: %v", at, r.Err)
		}
	}
}

func FuzzSalvaged(f *testing.F) {
	_, a := wholeStore(f, 2)
	f.Add(append([]byte("lockstep salvaged v1 offset=0 reason=r\n"), slices.Concat(a.stored...)...))
	f.Fuzz(func(t *testing.T, text []byte) {
		fsys := vfs.NewMem(vfs.MemOptions{})
		succeed(t, errors.Join(fsys.MkdirAll(storefs.DirLockstep), vfs.WriteAtomic(fsys, NameSalvaged, text)))
		if kept := salvage.RecordsAt(fsys, 0, 1<<20); !bytes.Contains(text, kept) {
			t.Fatal("the record is not in the file")
		}
		err := EachSalvaged(fsys, func(f *SalvagedFile) error {
			f.Messages(func(r *Record) {
				if why := r.Verify(r.Physical, PropCRCPresent); why != "" {
					t.Fatal(why)
				}
			})
			return nil
		})
		if err != nil && !errors.Is(err, ErrCorrupt) {
			t.Fatal(err)
		}
	})
}

// FuzzRepair offers arbitrary bytes as a copy: no valid record may change.
func FuzzRepair(f *testing.F) {
	_, peer := wholeStore(f, 4)
	f.Add(slices.Concat(peer.stored[1:]...))
	f.Fuzz(func(t *testing.T, copied []byte) {
		fsys, a := wholeStore(t, 4)
		at := physical(a.stored[1])
		spoilLog(t, fsys, at+100, 1)
		a.do(Op{Kind: OpRepair, Off: at, Blob: copied, Dispatched: ha.MaxLogOffset})
		if r := a.do(Op{Kind: OpCopy, Off: physical(a.stored[2]), Max: 1 << 20}); !bytes.Equal(r.Bytes, slices.Concat(a.stored[2:]...)) {
			t.Fatal(r.Err)
		}
	})
}
