package storage

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
	spoiler "lockstep/storage/vfs/spoil"
)

// follower writes the log of a slave whose masters change. Each message names its epoch.
type follower struct {
	*appender
	epochs ha.Epochs
}

func (f *follower) saveEpochs() {
	f.must(Op{Lane: LaneMeta, Kind: OpSave, Name: NameEpochFile, Blob: EncodeEpochFile(f.epochs)})
}

// begin starts an epoch, without a barrier if RocketMQ leads it.
func (f *follower) begin(epoch ha.MasterEpoch, barrier bool) {
	b := Barrier{Epoch: epoch, Master: 1, Store: ha.StoreID(strings.Repeat("a", 32)), Start: f.end, Clean: true, Recent: f.epochs}
	if barrier {
		f.append(BarrierDraft(b, mustHost(f.t, "10.0.0.2:10911"), f.wall))
	}
	f.epochs = b.Epochs()
}

func (f *follower) write(n, bytes int) {
	for range n {
		f.append(message("T", 0, fmt.Sprintf("%d %s", f.epochs.Last().Epoch, strings.Repeat("x", bytes))))
	}
	f.sync()
	f.saveEpochs()
	f.file()
	f.checkpoint()
}

func (f *follower) cutTo(off ha.LogOffset) {
	f.truncate(off)
	f.epochs = f.epochs.CutAt(off)
	f.saveEpochs()
}

// mislabelled returns the first message below an offset that an epoch list gives to another epoch, or "".
func mislabelled(s *Store, rec *Recovered, below ha.LogOffset) (wrong string) {
	_ = s.puller.Reader.WalkAround(int64(rec.Min), int64(below), func(f *Found, at int64) bool {
		listed, _, _ := rec.Epochs.At(ha.LogOffset(at), 0)
		if body := string(f.Record.Body); string(f.Record.Topic) == "T" && !strings.HasPrefix(body, fmt.Sprint(listed.Epoch, " ")) {
			wrong = fmt.Sprintf("%.2s at %d passes for epoch %d of %v", body, at, listed.Epoch, rec.Epochs)
		}
		return wrong == ""
	}, func(int64, int64, error) {})
	return wrong
}

func TestEpochsDescribeTheRecordsWhateverIsOlder(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	f := &follower{appender: openStore(t, fsys, repairOptions(1))}
	var moments []*vfs.Mem
	keep := func() { moments = append(moments, fsys.Clone()) }
	f.begin(1, true)
	f.write(2, 50)
	common := f.end
	f.write(1, 900) // a tail that no successor has
	keep()
	f.cutTo(common)
	f.begin(2, true) // an epoch that is cut again
	f.write(1, 70)
	keep()
	f.cutTo(common)
	f.write(2, 30) // another master has more of epoch 1
	f.begin(3, true)
	f.write(1, 10)
	keep()
	f.write(30, 400)
	keep()
	for now := range moments {
		for before := range now {
			for _, part := range []string{storefs.DirCommitLog, NameEpochFile} {
				disk := moments[now].Clone()
				if err := spoiler.Replace(disk, part, moments[before]); err != nil && !errors.Is(err, spoiler.ErrNoEffect) {
					t.Fatal(err)
				}
				s, rec, err := Open(disk.CrashClone(vfs.PowerLoss, vfs.KeepNothing), repairOptions(2))
				if err != nil {
					t.Fatal(err)
				}
				trusted := rec.End
				if rec.Hole != nil {
					trusted = rec.Hole.Damage.Log
				}
				if wrong := mislabelled(s, &rec, trusted); wrong != "" {
					t.Errorf("%s of moment %d in a store of moment %d: %s", part, before, now, wrong)
				}
				if part == NameEpochFile && rec.Hole != nil {
					t.Errorf("the epoch file of moment %d stops a whole log of moment %d: %v", before, now, rec.Hole.Damage)
				}
			}
		}
	}
}

// Recovery scans only the end of a log, so it must not refill later files first.
func TestARolledBackLogIsRepairedFromItsEnd(t *testing.T) {
	fsys, o := vfs.NewMem(vfs.MemOptions{}), repairOptions(1)
	o.QueueSync = 1
	f := &follower{appender: openStore(t, fsys, o)}
	f.begin(1, true)
	f.write(2, 50)
	before, end := fsys.Clone(), f.end
	for f.end < 4*testSegment {
		f.write(4, 900)
	}
	if err := spoiler.Replace(fsys, storefs.DirCommitLog, before); err != nil {
		t.Fatal(err)
	}
	wantHole := func(at ha.LogOffset) {
		_, rec, err := Open(fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing), o)
		if err != nil || rec.Hole == nil || rec.Hole.Damage.Log != at {
			t.Errorf("the log ends at %d, and recovery stops at %+v (%v)", at, rec.Hole, err)
		}
	}
	wantHole(end)
	spoilLog(t, fsys, end-1, 1) // the snapshot has caught its last write half-way
	wantHole(physical(f.stored[2]))
}

// RocketMQ can write property checksums, and then its epochs look like those of a stale log.
func TestAnEqualCopyEndsTheDoubtAboutAnEpoch(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	f := &follower{appender: openStore(t, fsys, repairOptions(1))}
	f.begin(1, true)
	f.write(2, 50)
	f.begin(2, false)
	f.write(2, 50)
	s, rec, err := Open(fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing), repairOptions(2))
	if err != nil || rec.Hole == nil || !rec.Hole.Stale {
		t.Fatalf("hole %+v, error %v", rec.Hole, err)
	}
	a := &appender{t: t, s: s}
	if _, err := a.repairFrom(f.appender, rec.Hole.Damage.Log); err != nil {
		t.Fatal(err)
	}
	if again := a.must(Op{Kind: OpReopen}).Recovered; again.Hole != nil || again.End != f.end || len(again.Epochs) != 2 {
		t.Errorf("the log ends at %d of %d, with the epochs %v and the hole %+v", again.End, f.end, again.Epochs, again.Hole)
	}
}
