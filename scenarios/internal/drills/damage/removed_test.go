package damage

import (
	"cmp"
	"testing"
	"time"

	"lockstep/node/broker"
	"lockstep/storage/vfs"
)

// outgrown returns a group with more segments than a store keeps open. A removed file that is open can still be read.
func outgrown(t *testing.T, mode broker.Mode) *trial {
	t.Helper()
	const segments = 70
	x := lived(t, mode)
	for x.broker(x.master()).Status().End < segments*segmentBytes {
		if why := cmp.Or(x.send()); why != "" {
			t.Fatal(why)
		}
	}
	return x
}

func removeSegments(t *testing.T, disk *vfs.Mem, segments ...int) {
	t.Helper()
	for _, n := range segments {
		if err := disk.Remove(segmentFile(n)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestRemovedSegmentsAreFetchedWithoutARestart(t *testing.T) {
	for i, role := range []Role{Master, Slave, Master} {
		t.Run(modes[i].String(), func(t *testing.T) {
			x := outgrown(t, modes[i])
			defer x.world.Close()
			name := x.playing(role)
			running := x.broker(name)
			removeSegments(t, x.disk(name), 0, 1, 2)
			x.wantWhole(t)
			if x.broker(name) != running || running.Health().RecentRepairs > 0 {
				t.Errorf("%s has restarted, or blames its disk: %+v", name, running.Health())
			}
		})
	}
}

func TestRemovedSegmentStaysAwayWithoutRoom(t *testing.T) {
	x := outgrown(t, broker.ModeController)
	defer x.world.Close()
	name := x.playing(Slave)
	removeSegments(t, x.disk(name), 0)
	if err := fill(x.disk(name), 85); err != nil {
		t.Fatal(err)
	}
	x.pass(patience / 5)
	refused := x.read(name).refused
	if there, _ := vfs.Exists(x.disk(name), segmentFile(0)); there || refused == "" {
		t.Errorf("the segment is back: %v; a pull gets %q", there, refused)
	}
}

func TestRetentionPassesRemovedSegments(t *testing.T) {
	x := lived(t, broker.ModeController)
	defer x.world.Close()
	name := x.playing(Slave)
	shortenRetention(x.cluster, name)
	x.restart(name, func(*vfs.Mem) {})
	x.world.RunWhile(x.world.Now()+int64(patience), func() bool { return x.broker(name) == nil })
	removeSegments(t, x.disk(name), 0, 1)
	running := x.broker(name)
	x.pass(patience)
	if s := running.Status(); x.broker(name) != running || s.Min < 2*segmentBytes {
		t.Errorf("the log begins at %d; %s", s.Min, x.unready(name))
	}
}

func TestMasterTakesNoSendsWithoutItsNewestSegment(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			x := lived(t, mode)
			defer x.world.Close()
			name := x.master()
			removeSegments(t, x.disk(name), int(x.broker(name).Status().End/segmentBytes))
			_, _ = x.send() // its sync shows the removal, long before the next listing
			if b := x.broker(name); b == nil || b.Status().Writable || b.Health().Damage == "" || !b.Health().Unlinked {
				t.Errorf("%s writes to a removed file, or does not say why not: %v", name, x.exits)
			}
			x.pass(10 * time.Second)
			x.restart(name, func(*vfs.Mem) {})
			x.wantWhole(t)
		})
	}
}

// Sends go on after the removal, so that the log could roll before the next listing.
func TestOpenFilesRestoreALogThatWasRemovedEverywhere(t *testing.T) {
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			x := lived(t, mode)
			defer x.world.Close()
			master := x.master()
			names := append(x.others(master), master)
			end := x.broker(master).Status().End
			for _, name := range names {
				for n := range int(end/segmentBytes) + 1 {
					removeSegments(t, x.disk(name), n)
				}
			}
			for x.broker(master).Status().End < end+3*segmentBytes && cmp.Or(x.send()) == "" {
			}
			x.pass(10 * time.Second)
			for _, name := range names {
				x.restart(name, func(*vfs.Mem) {})
				x.pass(10 * time.Second)
			}
			x.wantWhole(t)
		})
	}
}

// The removal may be the second half of a mv, whose copy lacks the ends of those segments.
func TestRemovedSegmentsStayOpenWhileTheRemovalGoesOn(t *testing.T) {
	x := lived(t, broker.ModeController)
	defer x.world.Close()
	disk := x.disk(x.playing(Slave))
	for n := range 2 {
		removeSegments(t, disk, n)
		x.pass(25 * time.Second)
	}
	for _, closed := range []bool{false, true} { // a segment is fetched again once it is closed
		if fetched, _ := vfs.Exists(disk, segmentFile(0)); fetched != closed {
			t.Errorf("fetched: %v, want %v", fetched, closed)
		}
		x.pass(40 * time.Second)
	}
}
