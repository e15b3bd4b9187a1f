package storage

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/keyindex"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// indexedStore has 120 messages in A/0, of which the first segment's have expired.
func indexedStore(t *testing.T) (*vfs.Mem, *appender) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	a.append(message("Expired", 0, "x"))
	for i := range 120 {
		a.append(keyed(fmt.Sprint(i), 500))
	}
	a.sync()
	a.file()
	a.rec.Min = storefs.LogOff(a.must(Op{Kind: OpExpire, Off: testSegment}).Offset)
	a.indexAll()
	return fsys, a
}

func verifyStore(t *testing.T, fsys vfs.FS) Report {
	t.Helper()
	o, err := OpenOffline(fsys, 0)
	succeed(t, err)
	r, err := o.Verify()
	succeed(t, errors.Join(err, o.Close()))
	return r
}

func TestOfflineVerifyAndRebuild(t *testing.T) {
	whole, a := indexedStore(t)
	if _, err := OpenOffline(whole, 0); !errors.Is(err, ErrInUse) {
		t.Fatalf("a store in use: %v", err)
	}
	live := records(t, a.readLog(), testSegment, testSegment)
	a.stop()
	queueFile := func(i int64) string {
		return storefs.SegmentName(consumequeue.Dir("A", 0), i*16*consumequeue.UnitBytes)
	}
	faults := map[string]func(*vfs.Mem, string){
		"flipped": func(m *vfs.Mem, name string) { flipByte(t, m, name, 15*consumequeue.UnitBytes-25) },
		"removed": func(m *vfs.Mem, name string) { succeed(t, storefs.RemoveDurably(m, name)) },
		"short":   func(m *vfs.Mem, name string) { succeed(t, vfs.WriteAtomic(m, name, make([]byte, 30))) },
	}
	for _, c := range []struct {
		part   Part
		file   string
		faults []string
	}{
		{PartLog, storefs.SegmentName(storefs.DirCommitLog, testSegment), []string{"flipped", "removed", "short"}},
		{PartLog, storefs.SegmentName(storefs.DirCommitLog, 4*testSegment), []string{"flipped", "removed", "short"}},
		{PartQueue, queueFile(1), []string{"flipped", "removed", "short"}},
		{PartQueue, queueFile(3), []string{"flipped", "removed", "short"}},
		{PartQueue, consumequeue.NameQueues, []string{"short"}},
		{PartIndex, storefs.SegmentName(keyindex.Dir, testSegment), []string{"short"}},
		{PartState, storefs.NameBoot, []string{"short"}},
	} {
		for _, fault := range c.faults {
			t.Run(c.file+" "+fault, func(t *testing.T) {
				fsys := whole.Clone()
				faults[fault](fsys, c.file)
				if r := verifyStore(t, fsys); len(r.Damaged) != 1 || r.Findings[0].Part != c.part || r.Findings[0].File != c.file {
					t.Fatalf("%+v", r)
				}
				o, err := OpenOffline(fsys, 0)
				succeed(t, err)
				_, err = o.Rebuild()
				succeed(t, o.Close())
				fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
				derived := c.part == PartQueue || c.part == PartIndex
				if r := verifyStore(t, fsys); (err != nil) != (c.part == PartLog) || (len(r.Findings) == 0) != derived {
					t.Fatalf("rebuild: %v; then %+v", err, r)
				}
				if !derived {
					return
				}
				b := openStore(t, fsys, testOptions(2))
				if !b.rec.Clean || b.next[consumequeue.Key{Topic: "Expired", ID: 0}] != 1 || len(b.pullAll("A", 0, b.end)) != len(live) {
					t.Fatalf("after the rebuild: %+v", b.rec)
				}
			})
		}
	}
}

func TestOfflineTellsACrashFromDamage(t *testing.T) {
	fsys, a := indexedStore(t)
	a.append(keyed("unfiled", 10))
	end := a.end
	a.must(Op{Kind: OpAppend, Off: end, Data: [][]byte{a.build(keyed("torn", 200))[0][:150]}, Sync: true})
	fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
	if r := verifyStore(t, fsys); len(r.Findings) > 0 || r.CleanStop || r.EndOffset != end || r.TornBytes != 150 || r.StaleEntries != 1 {
		t.Fatalf("%+v", r)
	}
}

func TestOfflineReadsAJavaStore(t *testing.T) {
	j := newJavaStore(t)
	j.add(100)
	j.write(true, 100)
	if r := verifyStore(t, j.fsys); len(r.Findings) > 0 || r.Records != 100 || r.QueueEntries != 100 {
		t.Fatalf("%+v", r)
	}
}

func TestScrubRepairsEveryByteOfAnEntry(t *testing.T) {
	fsys, a := indexedStore(t)
	for i := range consumequeue.UnitBytes {
		flipUnit(t, fsys, testOptions(1), consumequeue.Dir("A", 0), int64(100+i), i, 0x10)
	}
	flipByte(t, fsys, storefs.SegmentName(keyindex.Dir, testSegment), 100)
	repaired := 0
	for at := storefs.LogOff(0); at < a.end; {
		r := a.must(Op{Kind: OpScrub, Off: at, Dispatched: a.end, Max: 5000})
		at, repaired = storefs.LogOff(r.Offset), repaired+r.Scrub.Repaired
	}
	a.indexAll()
	a.stop()
	if r := verifyStore(t, fsys); repaired != consumequeue.UnitBytes+1 || len(r.Findings) > 0 || r.IndexFiles != 3 {
		t.Fatalf("%d repairs, then %+v", repaired, r)
	}
}

// A crash can leave synced records above the floor, so only the file's size shows that they are gone.
func TestOfflineReportsAFileThatIsCutShort(t *testing.T) {
	for _, c := range []struct {
		name            string
		keep            ha.LogOffset // of the file, behind the floor
		clean, prepared bool
		damaged         bool
	}{
		{name: "in front of a record", damaged: true},
		{name: "in the zeros of a record's size", keep: 2, damaged: true},
		{name: "inside a record", keep: MinRecord, damaged: true},
		{name: "in front of a record and a prepared segment", prepared: true, damaged: true},
		{name: "inside a record, in front of a prepared segment", keep: MinRecord, prepared: true, damaged: true},
		{name: "where a clean stop has ended the log", clean: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			fsys, a := indexedStore(t)
			a.must(Op{Kind: OpSync, RaiseFloor: true})
			floor := a.end
			base := floor - floor%testSegment
			if c.prepared {
				a.must(Op{Kind: OpPrepare, Off: base + testSegment})
			}
			if c.clean {
				a.stop()
			} else {
				a.append(keyed("acknowledged", 10))
				a.sync()
			}
			fsys = fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
			shortenSegment(t, fsys, floor+c.keep)

			r := verifyStore(t, fsys)
			want := []Finding{}
			if c.damaged {
				file := storefs.SegmentName(storefs.DirCommitLog, int64(base))
				want = append(want, Finding{Part: PartLog, File: file, Byte: int64(floor - base), Reason: reasonCutShort})
			}
			if !slices.Equal(r.Findings, want) || r.EndOffset != floor {
				t.Errorf("got %+v, want the end at %d and %+v", r, floor, want)
			}
			if claim := openStore(t, fsys, repairOptions(2)).rec.Claim; (claim == ha.ClaimBroken) != c.damaged {
				t.Errorf("the start disagrees: its claim is %v", claim)
			}
		})
	}
}

func TestOfflineAcceptsTheShortFilesOfACrash(t *testing.T) {
	for _, interrupted := range []string{"preparing a segment", "freeing the unused end"} {
		fsys, a := indexedStore(t)
		a.append(keyed("acknowledged", 10))
		a.sync()
		fileEnd := a.end + record.BlankHeader
		if interrupted == "preparing a segment" {
			fileEnd = a.end - a.end%testSegment + testSegment
			a.must(Op{Kind: OpPrepare, Off: fileEnd})
		}
		fsys = fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		shortenSegment(t, fsys, fileEnd)
		if r := verifyStore(t, fsys); len(r.Findings) > 0 || r.EndOffset != a.end {
			t.Errorf("after a crash while %s: %+v", interrupted, r)
		}
	}
}

func TestOfflineReportsALostEndWithoutTheFloor(t *testing.T) {
	whole := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, whole, testOptions(1))
	a.append(BarrierDraft(Barrier{Epoch: 1, Store: a.rec.Identity.Store}, Host{}, 1))
	a.fill(120)
	a.sync()
	a.file()
	crashed := whole.CrashClone(vfs.ProcessExit, vfs.KeepNothing)
	a.stop()
	last := int64(a.end) / testSegment * testSegment
	losses := map[string]func(*vfs.Mem, string){
		"removed": func(m *vfs.Mem, name string) { succeed(t, storefs.RemoveDurably(m, name)) },
		"zeroed":  func(m *vfs.Mem, name string) { succeed(t, vfs.WriteAtomic(m, name, make([]byte, testSegment))) },
	}
	for stop, store := range map[string]*vfs.Mem{"a clean stop": whole, "a crash": crashed} {
		succeed(t, storefs.RemoveTree(store, storefs.DirLockstep, 0))
		if r := verifyStore(t, store); len(r.Findings) > 0 {
			t.Errorf("a whole log after %s: %+v", stop, r)
		}
		for loss, lose := range losses {
			fsys := store.Clone()
			for base := last; base >= 0; base -= testSegment {
				lose(fsys, storefs.SegmentName(storefs.DirCommitLog, base))
				if r := verifyStore(t, fsys); r.Damaged[PartLog] != 1 || int64(r.EndOffset) != base {
					t.Errorf("%s from %d on after %s: %+v", loss, base, stop, r)
				}
			}
		}
	}
}

func TestOfflineAcceptsTheEntriesBehindACutOfRocketMQ(t *testing.T) {
	j := newJavaStore(t)
	j.add(100)
	j.log = j.log[:physical(j.stored[99])]
	j.write(true, 100)
	if r := verifyStore(t, j.fsys); len(r.Findings) > 0 || r.Records != 99 {
		t.Fatalf("%+v", r)
	}
}
