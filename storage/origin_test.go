package storage

import (
	"fmt"
	"slices"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/vfs"
	spoiler "lockstep/storage/vfs/spoil"
)

// runTo writes messages, and metadata records that name their epoch, until the log has passed an offset.
func (f *follower) runTo(end ha.LogOffset) {
	for f.end <= end {
		d := delta("named")
		NameEpoch(&d, f.epochs.Last())
		f.append(d)
		f.write(2, 400)
	}
}

// expiredBarriers writes a log of which retention has deleted every barrier. It returns the earlier versions
// of the epoch file. One lists an epoch that was cut, at an offset that the log still has.
func expiredBarriers(t *testing.T) (fsys *vfs.Mem, f *follower, earlier []*vfs.Mem) {
	fsys = vfs.NewMem(vfs.MemOptions{})
	f = &follower{appender: openStore(t, fsys, repairOptions(1))}
	keep := func() { earlier = append(earlier, fsys.Clone()) }
	f.begin(1, true)
	f.write(1, 50)
	keep()
	f.begin(2, true)
	f.write(1, 50)
	keep()
	common := f.end
	f.runTo(2 * testSegment)
	f.begin(3, true)
	f.write(1, 50)
	keep()
	f.cutTo(common)
	f.begin(4, true)
	f.runTo(3 * testSegment)
	if first := f.must(Op{Kind: OpExpire, Off: testSegment, Confirm: f.end}).Offset; first != testSegment {
		t.Fatalf("the log begins at %d", first)
	}
	return fsys, f, earlier
}

// withoutEpochFiles returns a crashed copy of a disk that has lost the epoch file and its backup.
func withoutEpochFiles(t *testing.T, disk *vfs.Mem) *vfs.Mem {
	disk = disk.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
	succeed(t, spoiler.Apply(disk, NameEpochFile, spoiler.Missing, 0))
	succeed(t, spoiler.Apply(disk, storefs.NameEpochBackup, spoiler.Missing, 0))
	return disk
}

func TestALogKnowsTheEpochWhoseBarrierHasExpired(t *testing.T) {
	fsys, f, earlier := expiredBarriers(t)
	last := ha.Epochs{f.epochs.Last()}
	check := func(name string, disk *vfs.Mem, want ha.Epochs, outdated bool) {
		_, rec, err := Open(disk, repairOptions(2))
		if err != nil || rec.Hole != nil || !slices.Equal(rec.Epochs, want) || rec.EpochFileOutdated != outdated {
			t.Errorf("%s: the epochs are %v, want %v; the file is outdated: %v; the hole is %+v (%v)", name, rec.Epochs, want, rec.EpochFileOutdated, rec.Hole, err)
		}
	}
	check("its own file", fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing), f.epochs, false)
	check("no file", withoutEpochFiles(t, fsys), last, true)
	for i, other := range earlier {
		disk := fsys.CrashClone(vfs.PowerLoss, vfs.KeepNothing)
		succeed(t, spoiler.Replace(disk, NameEpochFile, other))
		check(fmt.Sprint("the file of moment ", i), disk, last, true)
	}
}

func TestADamagedLogKnowsTheEpochWhoseBarrierHasExpired(t *testing.T) {
	fsys, f, _ := expiredBarriers(t)
	origin, barrier := f.epochs.Last(), f.end
	f.begin(5, true)
	f.runTo(f.end)
	disk := withoutEpochFiles(t, fsys)
	spoilLog(t, disk, barrier+100, 1)
	_, rec, err := Open(disk, repairOptions(2))
	if want := (ha.Epochs{origin, f.epochs.Last()}); err != nil || rec.Hole == nil || !slices.Equal(rec.Epochs, want) {
		t.Errorf("the epochs are %v, want %v; the hole is %+v (%v)", rec.Epochs, want, rec.Hole, err)
	}
}

// A barrier is given up, and no metadata record follows it. Its epoch must not pass for the one before.
func TestNoNamedEpochReachesOverASkippedBarrier(t *testing.T) {
	fsys, f, _ := expiredBarriers(t)
	barrier := f.end
	f.begin(5, true)
	f.write(2, 50)
	disk := withoutEpochFiles(t, fsys)
	spoilLog(t, disk, barrier+100, 1)
	if rec := skipAt(t, disk, barrier); rec.Hole != nil || len(rec.Epochs) > 0 {
		t.Errorf("the epochs are %v, and the hole is %+v", rec.Epochs, rec.Hole)
	}
}

func TestALogKnowsTheEpochWhoseBarrierWasSkipped(t *testing.T) {
	fsys := vfs.NewMem(vfs.MemOptions{})
	f := &follower{appender: openStore(t, fsys, repairOptions(1))}
	f.begin(1, true)
	f.write(2, 50)
	barrier := f.end
	f.begin(2, true)
	f.runTo(f.end)
	disk := withoutEpochFiles(t, fsys)
	spoilLog(t, disk, barrier+100, 1)
	if rec := skipAt(t, disk, barrier); rec.Hole != nil || !slices.Equal(rec.Epochs, f.epochs) {
		t.Errorf("the epochs are %v, want %v; the hole is %+v", rec.Epochs, f.epochs, rec.Hole)
	}
}

// skipAt opens a damaged store, gives a record up, and recovers again.
func skipAt(t *testing.T, disk *vfs.Mem, at ha.LogOffset) *Recovered {
	s, _, err := Open(disk, repairOptions(2))
	succeed(t, err)
	a := &appender{t: t, s: s}
	a.must(Op{Kind: OpSkip, Off: at, Name: "gone"})
	return a.must(Op{Kind: OpReopen}).Recovered
}

// A barrier at the end of a segment has no room for earlier epochs.
func TestTheEpochInFrontOfAShortBarrierIsKnown(t *testing.T) {
	fsys, f, _ := expiredBarriers(t)
	origin := f.epochs.Last()
	f.epochs = nil
	f.begin(5, true)
	f.runTo(f.end)
	_, rec, err := Open(withoutEpochFiles(t, fsys), repairOptions(2))
	if want := (ha.Epochs{origin, f.epochs.Last()}); err != nil || !slices.Equal(rec.Epochs, want) {
		t.Errorf("the epochs are %v, want %v (%v)", rec.Epochs, want, err)
	}
}

func TestAFlippedBitNamesNoEpoch(t *testing.T) {
	var d Draft
	want := ha.EpochStart{Epoch: 5, Start: 4096}
	NameEpoch(&d, want)
	whole := Record{Topic: []byte(MetaTopic), Flag: d.Flag, PreparedOffset: d.PreparedOffset, ReconsumeTimes: d.ReconsumeTimes}
	if got, ok := sysrecord.NamedEpoch(&whole); !ok || got != want {
		t.Fatalf("the record names %v: %v", got, ok)
	}
	for bit := range 64 {
		epoch, start := whole, whole
		epoch.Flag ^= 1 << (bit % 32)
		start.PreparedOffset ^= 1 << bit
		for _, r := range []Record{epoch, start} {
			if got, ok := sysrecord.NamedEpoch(&r); ok {
				t.Errorf("with bit %d flipped, the record names %v", bit, got)
			}
		}
	}
}
