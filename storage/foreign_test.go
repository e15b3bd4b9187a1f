package storage

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/crashenum"
)

// javaStore writes what a Java broker leaves: native files only, records without
// property CRC, blanks with old bytes behind their header.
type javaStore struct {
	t       *testing.T
	fsys    *vfs.Mem
	log     []byte
	units   []byte
	stored  [][]byte
	wall    int64
	segment int
}

func newJavaStore(t *testing.T) *javaStore {
	return &javaStore{t: t, fsys: vfs.NewMem(vfs.MemOptions{}), wall: 5_000_000, segment: testSegment}
}

func (j *javaStore) add(n int) {
	for range n {
		d := message("J", 0, body(len(j.stored)%30+1))
		d.BornHost, d.StoreHost = mustHost(j.t, "10.0.0.1:1"), mustHost(j.t, "10.0.0.2:10911")
		p, err := PrepareRecord(nil, &d)
		if err != nil {
			j.t.Fatal(err)
		}
		if rest, blank := NeedsBlank(ha.LogOffset(len(j.log)), p.Size(), testSegment); blank {
			b := make([]byte, rest)
			for i := range b {
				b[i] = 0xEE
			}
			binary.BigEndian.PutUint32(b, uint32(rest))
			binary.BigEndian.PutUint32(b[4:], MagicBlank)
			j.log = append(j.log, b...)
		}
		b := make([]byte, p.Size())
		j.wall += 10
		p.Place(b, int64(len(j.stored)), ha.LogOffset(len(j.log)), j.wall)
		u := consumequeue.Unit{Log: int64(len(j.log)), Size: int32(len(b)), Tag: TagHash([]byte{'t', d.Body[0]})}
		j.units = u.Append(j.units)
		j.log, j.stored = append(j.log, b...), append(j.stored, b)
	}
}

func (j *javaStore) file(name string, b []byte, size int) {
	j.t.Helper()
	dir := name[:strings.LastIndexByte(name, '/')+1]
	if dir != "" {
		if err := j.fsys.MkdirAll(strings.TrimSuffix(dir, "/")); err != nil {
			j.t.Fatal(err)
		}
	}
	f, err := j.fsys.Create(name)
	if err != nil {
		j.t.Fatal(err)
	}
	_, err = f.WriteAt(b, 0)
	if err = errors.Join(err, f.Truncate(int64(size)), f.Sync(), f.Close(), j.fsys.SyncDir(cmp.Or(strings.TrimSuffix(dir, "/"), "."))); err != nil {
		j.t.Fatal(err)
	}
}

// write puts the files down. queues is how many of the records have their unit.
func (j *javaStore) write(clean bool, queues int) {
	j.writeLog(queues)
	cp := checkpoint.Native{PhysicMillis: j.wall, LogicsMillis: j.wall, IndexMillis: j.wall, Confirm: ha.LogOffset(len(j.log) / 2)}
	j.file(storefs.NameCheckpoint, cp.Encode(make([]byte, checkpoint.NativeBytes)), checkpoint.NativeBytes)
	j.file(NameEpochFile, EncodeEpochFile(ha.Epochs{{Epoch: 2, Start: 0}, {Epoch: 5, Start: 1000}}), len(EncodeEpochFile(ha.Epochs{{Epoch: 2, Start: 0}, {Epoch: 5, Start: 1000}})))
	j.file("config/topics.json.bak", []byte(`{"topicConfigTable":{}}`), 23)
	if !clean {
		j.file(storefs.NameAbort, []byte("123"), 3)
	}
}

// writeLog puts down segments and queue files.
func (j *javaStore) writeLog(queues int) {
	for base := 0; base < len(j.log); base += testSegment {
		j.file(storefs.SegmentName(storefs.DirCommitLog, int64(base)), j.log[base:min(base+testSegment, len(j.log))], testSegment)
	}
	per := 16 * consumequeue.UnitBytes
	for base := 0; base < queues*consumequeue.UnitBytes; base += per {
		j.file(storefs.SegmentName(consumequeue.Dir("J", 0), int64(base)), j.units[base:min(base+per, queues*consumequeue.UnitBytes)], per)
	}
}

// goOn lets a Java broker continue a store of ours that was stopped at end.
func (j *javaStore) goOn(fsys *vfs.Mem, end ha.LogOffset) {
	j.fsys = fsys
	for base := int64(0); base < int64(end); base += testSegment {
		b, err := vfs.ReadFile(fsys, storefs.SegmentName(storefs.DirCommitLog, base))
		if err != nil {
			j.t.Fatal(err)
		}
		j.log = append(j.log, b...)
	}
	j.log = j.log[:end]
}

func (j *javaStore) check(rec Recovered, s *Store, want [][]byte) {
	j.t.Helper()
	a := newAppender(j.t, s, rec, testOptions(1))
	off := rec.Min
	for _, b := range want {
		if physical(b) < off {
			j.t.Fatal("records overlap")
		}
		r := a.do(Op{Kind: OpRead, Off: physical(b), Max: len(b)})
		if r.Err != nil || string(r.Bytes) != string(b) {
			j.t.Fatalf("read at %d: %v", physical(b), r.Err)
		}
		off = physical(b)
	}
	pulled := a.pullAll("J", 0, rec.End)
	if len(pulled) != len(want) {
		j.t.Fatalf("queue gives %d records, want %d", len(pulled), len(want))
	}
}

func TestJavaStore(t *testing.T) {
	for _, tc := range []struct {
		name  string
		clean bool
		unit  int // of 100 records
		edit  func(j *javaStore)
		want  int
		claim ha.Claim
	}{
		{"clean", true, 100, nil, 100, ha.ClaimHolds},
		{"clean, queues behind", true, 70, nil, 100, ha.ClaimHolds},
		{"clean, no queues", true, 0, nil, 100, ha.ClaimHolds},
		{"unclean", false, 95, nil, 100, ha.ClaimBroken},
		{"unclean, no queues", false, 0, nil, 100, ha.ClaimBroken},
		{"unclean, torn tail", false, 100, func(j *javaStore) { j.log = j.log[:len(j.log)-50] }, 99, ha.ClaimBroken},
		{"old bytes behind the end", true, 100, func(j *javaStore) {
			// Java cuts by moving positions: the bytes stay.
			j.log = append(j.log, j.stored[3]...)
		}, 100, ha.ClaimHolds},
	} {
		t.Run(tc.name, func(t *testing.T) {
			j := newJavaStore(t)
			j.add(100)
			if tc.edit != nil {
				tc.edit(j)
			}
			j.write(tc.clean, tc.unit)
			o := testOptions(1)
			s, rec, err := Open(j.fsys, o)
			if err != nil {
				t.Fatal(err)
			}
			if rec.Clean != tc.clean || rec.Claim != tc.claim || rec.Suspect != "" {
				t.Errorf("clean %v claim %v suspect %q", rec.Clean, rec.Claim, rec.Suspect)
			}
			if len(rec.Epochs) != 2 || rec.HighestEpoch != 5 || rec.LastBarrier != nil {
				t.Errorf("epochs %v, highest %d", rec.Epochs, rec.HighestEpoch)
			}
			if len(rec.Config) != 1 || rec.Config[0].Name != NameTopicTable || rec.ConfigEpoch != 5 {
				t.Errorf("config %v", rec.Config)
			}
			if rec.Confirm > rec.End || rec.Confirm == 0 {
				t.Errorf("confirm %d of a log that ends at %d", rec.Confirm, rec.End)
			}
			j.check(rec, s, j.stored[:tc.want])
			// Lockstep goes on in it, with property CRCs from here on.
			a := newAppender(t, s, rec, o)
			a.fill(50)
			a.sync()
			a.file()
			j.fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
			s, rec, err = Open(j.fsys, testOptions(2))
			if err != nil {
				t.Fatal(err)
			}
			if rec.End != a.end || rec.Suspect != "" {
				t.Errorf("second start ends at %d, want %d: %s", rec.End, a.end, rec.Suspect)
			}
			j.check(rec, s, j.stored[:tc.want])
			b := newAppender(t, s, rec, o)
			if got := b.pullAll("A", 0, rec.End); len(got) == 0 {
				t.Error("Lockstep's records are gone")
			}
		})
	}
}

// TestJavaReadsIt checks what a Java broker looks for at its start: whole native
// files, the abort file, a checkpoint.
func TestJavaReadsIt(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	o := testOptions(1)
	o.ProcessID = 4711
	a := openStore(t, fsys, o)
	if b, err := vfs.ReadFile(fsys, storefs.NameAbort); err != nil || string(b) != "4711" {
		t.Errorf("abort file %q %v", b, err)
	}
	a.fill(100)
	a.sync()
	a.file()
	a.checkpoint()
	a.stop()
	if ok, err := vfs.Exists(fsys, storefs.NameAbort); ok || err != nil {
		t.Errorf("abort file after a clean stop: %v %v", ok, err)
	}
	for dir, size := range map[string]int64{storefs.DirCommitLog: testSegment, consumequeue.Dir("A", 0): 320} {
		names, err := fsys.List(dir)
		if err != nil || len(names) == 0 {
			t.Fatalf("%s: %v %v", dir, names, err)
		}
		for i, n := range names {
			st, err := fsys.Stat(dir + "/" + n)
			if err != nil || st.Size() != size || n != storefs.SegmentName("", int64(i)*size)[1:] {
				t.Errorf("%s/%s: %v %v", dir, n, st, err)
			}
		}
	}
	b, err := vfs.ReadFile(fsys, storefs.NameCheckpoint)
	if err != nil || len(b) != checkpoint.NativeBytes {
		t.Fatalf("checkpoint of %d bytes: %v", len(b), err)
	}
	c, _ := checkpoint.DecodeNative(b)
	if c.Confirm != a.end || c.MasterFlushed != a.end || c.PhysicMillis != a.wall || c.LogicsMillis != a.wall {
		t.Errorf("checkpoint %+v, want end %d and time %d", c, a.end, a.wall)
	}
}

// TestJavaCrashedAfterUs is a store on which another broker ran after a clean
// stop, and crashed.
func TestJavaCrashedAfterUs(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	a.fill(10)
	a.stop()
	if err := vfs.WriteAtomic(fsys, storefs.NameAbort, []byte("1")); err != nil {
		t.Fatal(err)
	}
	if b := openStore(t, fsys, testOptions(2)); b.rec.Clean || b.rec.Claim != ha.ClaimBroken {
		t.Errorf("%+v", b.rec)
	}
}

// TestJavaRanAfterUs is a store on which a Java broker went on after a stop of ours:
// its records lack our checksums, and are kept all the same, also through the next
// crash; those of ours from then on need them as before.
func TestJavaRanAfterUs(t *testing.T) {
	for _, tc := range []struct {
		name       string
		ours, java bool // stopped cleanly
		units      int  // of 60 records
		expired    int  // segments that Java removed; our log ends in the second
		claim      ha.Claim
	}{
		{"clean", true, true, 60, 0, ha.ClaimHolds},
		{"clean, queues behind", true, true, 20, 0, ha.ClaimHolds},
		{"clean, some expired", true, true, 60, 1, ha.ClaimHolds},
		{"clean, all of ours expired", true, true, 60, 2, ha.ClaimHolds},
		{"Java crashed", true, false, 60, 0, ha.ClaimBroken},
		{"we crashed", false, true, 60, 0, ha.ClaimHolds},
	} {
		t.Run(tc.name, func(t *testing.T) {
			fsys := vfs.NewMem(vfs.MemOptions{})
			a := openStore(t, fsys, testOptions(1))
			a.fill(50)
			a.sync()
			a.file()
			a.checkpoint()
			if tc.ours {
				a.stop()
			} else if err := errors.Join(a.s.Close(), fsys.Remove(storefs.NameAbort)); err != nil { // as a Java broker's clean stop does
				t.Fatal(err)
			}
			j := newJavaStore(t)
			j.goOn(fsys, a.end)
			j.add(60)
			j.writeLog(tc.units)
			for i := range tc.expired {
				if err := fsys.Remove(storefs.SegmentName(storefs.DirCommitLog, int64(i*testSegment))); err != nil {
					t.Fatal(err)
				}
			}
			if !tc.java {
				j.file(storefs.NameAbort, []byte("123"), 3)
			}
			s, rec, err := Open(fsys, testOptions(2))
			if err != nil {
				t.Fatal(err)
			}
			if rec.End != ha.LogOffset(len(j.log)) || rec.Claim != tc.claim || rec.Suspect != "" {
				t.Fatalf("end %d of %d, claim %v %q, suspect %q", rec.End, len(j.log), rec.Claim, rec.Broken, rec.Suspect)
			}
			kept := slices.DeleteFunc(slices.Clone(j.stored), func(b []byte) bool { return physical(b) < rec.Min })
			if rec.Min != ha.LogOffset(tc.expired*testSegment) || len(kept) == 0 {
				t.Fatalf("the log begins at %d with %d records of Java's", rec.Min, len(kept))
			}
			j.check(rec, s, kept)
			b := newAppender(t, s, rec, testOptions(2))
			b.fill(10)
			b.sync()
			fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
			s, rec, err = Open(fsys, testOptions(3))
			if err != nil || rec.End != b.end {
				t.Fatalf("second start ends at %d, want %d: %v", rec.End, b.end, err)
			}
			j.check(rec, s, kept)
			if c := s.puller.Reader.Check(int64(b.end)); c.PropCRC != PropCRCRequired {
				t.Error("our own records no longer need their checksum")
			}
		})
	}
}

// TestCrashAfterJava: a crash at any moment of the start that finds a Java broker's
// records behind ours costs none of them.
func TestCrashAfterJava(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	a.fill(4)
	a.file()
	a.stop()
	j := newJavaStore(t)
	j.goOn(fsys, a.end)
	j.add(4)
	j.writeLog(2)
	fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
	rep, err := crashenum.Run(crashenum.Config{Start: fsys, PerPoint: everyState, Seed: 1,
		Program: func(fsys vfs.FS) error {
			s, _, err := Open(fsys, testOptions(2))
			if err != nil {
				return err
			}
			return s.Close()
		},
		Check: func(state crashenum.State) error {
			return catch(func() {
				b := openStore(trap{t}, state.FS, testOptions(3))
				if b.rec.End != ha.LogOffset(len(j.log)) || b.rec.Claim != ha.ClaimHolds {
					b.t.Fatalf("end %d of %d, claim %v: %s", b.rec.End, len(j.log), b.rec.Claim, b.rec.Broken)
				}
			})
		}})
	t.Log(rep)
	if err != nil || !rep.Exhaustive() {
		t.Fatalf("all states visited: %v; %v", rep.Exhaustive(), err)
	}
}

// TestPlainRecords: a replica may copy what a Java broker wrote, without our checksums,
// and reads it back, after a crash too; from the next segment on they are needed.
func TestPlainRecords(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, fsys, testOptions(1))
	j := newJavaStore(t)
	j.add(60)
	for off := 0; off < len(j.log); {
		end := min(len(j.log), off-off%testSegment+testSegment)
		a.must(Op{Kind: OpAppend, Off: ha.LogOffset(off), Data: [][]byte{j.log[off:end]}, Plain: true})
		off = end
	}
	a.end = ha.LogOffset(len(j.log))
	a.sync()
	for _, b := range j.stored {
		if r := a.do(Op{Kind: OpRead, Off: physical(b), Max: len(b)}); r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	fsys.Crash(vfs.PowerLoss, vfs.KeepNothing)
	s, rec, err := Open(fsys, testOptions(2))
	if err != nil || rec.End != a.end || rec.Claim != ha.ClaimHolds || rec.Suspect != "" {
		t.Fatalf("%v: end %d of %d, claim %v %s, suspect %q", err, rec.End, a.end, rec.Claim, rec.Broken, rec.Suspect)
	}
	j.check(rec, s, j.stored)
	for off, want := range map[int64]PropCRCRule{int64(rec.End): PropCRCPresent, int64(rec.End) + testSegment: PropCRCRequired} {
		if got := s.puller.Reader.Check(off).PropCRC; got != want {
			t.Errorf("at %d rule %d, want %d", off, got, want)
		}
	}
}
