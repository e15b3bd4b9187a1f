package damage

import (
	"cmp"
	"errors"
	"strings"
	"testing"
	"time"

	"lockstep/internal/sample"
	"lockstep/node/broker"
	"lockstep/sim"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

func TestSlipsInOtherGroups(t *testing.T) {
	sample.LeaveToCI(t)
	afterRetention := func(x *trial, _ []images) string {
		wrong := cmp.Or(x.outrun(x.brokers...), x.await(x.unsettled))
		clear(x.tune)
		x.before = x.images()
		return cmp.Or(wrong, x.logsUnmounted(nil))
	}
	for _, s := range []Story{
		{"moved", broker.ModeClassic, (*trial).storesMoved},
		{"removed", broker.ModeClassic, (*trial).storesRemoved},
		{"removed", broker.ModeDLedger, (*trial).storesRemoved},
		{"unmounted", broker.ModeClassic, (*trial).logsUnmounted},
		{"unmounted", broker.ModeDLedger, (*trial).logsUnmounted},
		{"unmounted after retention", broker.ModeController, afterRetention},
	} {
		if wrong := s.Play(*seed); wrong != "" {
			t.Errorf("%s, %s: %s", s.Name, s.Mode, wrong)
		}
	}
}

// A broker that stopped to be copied again would close the last copy.
func TestMovedStoreWhoseOldFolderIsDeletedCountsAsRemoved(t *testing.T) {
	x := lived(t, broker.ModeController)
	defer x.world.Close()
	name := x.playing(Slave)
	x.locate(vfs.Displaced, name)
	removeSegments(t, x.disk(name), int(x.broker(name).Status().End/segmentBytes))
	x.pass(floorPause)
	if h := x.broker(name).Health(); h.Moved || !h.Unlinked || strings.Contains(x.complaint(name), "old folder") {
		t.Errorf("%+v", h)
	}
}

func TestLostLogIsGivenUpWhenItsPeersAreGoneForGood(t *testing.T) {
	x := lived(t, broker.ModeController)
	defer x.world.Close()
	name := x.playing(Slave)
	x.halt(true, x.brokers...)
	if err := spoil.Apply(x.disk(name), "commitlog", spoil.Missing, 0); err != nil {
		t.Fatal(err)
	}
	x.inject(sim.Start, name)
	if wrong := x.waitsFor(name, "skip-damaged"); wrong != "" {
		t.Fatal(wrong)
	}
	x.skip(name, nil)
	x.elect(name, nil)
	x.pass(watch)
	if !x.broker(name).Status().Serving {
		t.Errorf("%s does not lead: %s", name, x.complaint(name))
	}
}

// Without its epoch files, a slave cannot prove that the master's oldest segments are its own.
func TestEmptyStoreEndsAGapThatNoRestartFills(t *testing.T) {
	sample.LeaveToCI(t)
	x := lived(t, broker.ModeController)
	defer x.world.Close()
	x.sendSome(20)
	name := x.playing(Slave)
	x.restart(name, func(disk *vfs.Mem) {
		removeSegments(t, disk, 0, 1)
		if err := errors.Join(disk.Remove("epochFileCheckpoint"), disk.Remove("epochFileCheckpoint.bak"), disk.SyncDir("."), disk.SyncDir("commitlog")); err != nil {
			t.Fatal(err)
		}
	})
	x.pass(watch)
	if gap := x.broker(name).Health().Gap; !strings.Contains(gap, "replica rebuild") {
		t.Fatalf("the gap is %q", gap)
	}
	x.restart(name, (*vfs.Mem).Wipe)
	x.wantWhole(t)
}

func TestLostEndCountsAsOneRepair(t *testing.T) {
	x := lived(t, broker.ModeController)
	defer x.world.Close()
	name := x.playing(Slave)
	last := segmentFile(int(x.broker(name).Status().End / segmentBytes))
	x.restart(name, func(disk *vfs.Mem) {
		if err := spoil.Apply(disk, last, spoil.Zeroed, 0); err != nil {
			t.Fatal(err)
		}
	})
	x.wantWhole(t)
	if n := x.broker(name).Health().RecentRepairs; n != 1 {
		t.Errorf("%d repairs speak against the disk", n)
	}
}

// With this seed, two masters in a row fail before the third broker has written its tables.
func TestTheLastBrokerNeedNotMissItsTables(t *testing.T) {
	sample.LeaveToCI(t)
	if wrong := (Story{"removed", broker.ModeController, (*trial).storesRemoved}).Play(28); wrong != "" {
		t.Error(wrong)
	}
}

// Nothing is at stake while the log has its files, so a supervisor gets its exit.
func TestBrokerThatMissesOnlySmallFilesExits(t *testing.T) {
	sample.LeaveToCI(t)
	x := lived(t, broker.ModeController)
	defer x.world.Close()
	if err := x.removeTables(); err != nil {
		t.Fatal(err)
	}
	x.pass(11 * time.Minute)
	for _, name := range x.brokers {
		if !strings.Contains(x.exits[name], "files were removed") {
			t.Errorf("exits: %v; %s", x.exits, x.complaint(name))
		}
		if x.broker(name) == nil {
			x.inject(sim.Start, name)
		}
	}
	x.wantWhole(t)
}
