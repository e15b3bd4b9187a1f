package judge

import (
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage/vfs"
)

// testJudge is a judge of a world that never runs.
func testJudge() (*Judge, *int64) {
	s, now := &setup.Setup{Groups: 1, Replicas: 3, Controllers: 1, SegmentBytes: 1 << 20}, new(int64)
	t := NewTruth(s)
	t.disk = func(string) *vfs.Mem { return vfs.NewMem(vfs.MemOptions{}) }
	t.up = func(string) bool { return true }
	t.now = func() int64 { return *now }
	t.committed = func() (*controller.Controller, uint64) { return nil, 0 }
	return NewJudge(s, t, t.now), now
}

func well(j *Judge, node string) bool { return !j.truth.Troubled(node, faultmodel.Lately(j.now())) }

// TestHealedFaultsExcuseNothing: what the healed phase ends is over for the judges too,
// though the plan of the fault goes on.
func TestHealedFaultsExcuseNothing(t *testing.T) {
	for _, healed := range []bool{false, true} {
		j, now := testJudge()
		*now = int64(time.Minute)
		pause := &sim.Fault{Kind: sim.Pause, Nodes: []string{"a1"}, For: int64(time.Hour)}
		other := &sim.Fault{Kind: sim.Pause, Nodes: []string{"a2"}, For: int64(time.Hour)}
		lies := &sim.Fault{Kind: sim.DiskLies, Nodes: []string{"a1"}, For: int64(time.Hour)}
		j.OnEvent(event.Event{Kind: event.Writable, Node: "a1", Group: "broker-a", Epoch: 1})
		j.OnFault(pause, false)
		j.OnFault(other, false)
		j.OnFault(lies, false)
		if healed {
			j.Healed([]string{"a1"})
		}
		*now += int64(10 * time.Second)
		if well(j, "a1") != healed || well(j, "a2") || j.truth.Lies("a1") == healed {
			t.Errorf("healed %v: well: a1 %v, a2 %v, lying %v", healed, well(j, "a1"), well(j, "a2"), j.truth.Lies("a1"))
		}
		j.OnEvent(event.Event{Kind: event.Writable, Node: "a3", Group: "broker-a", Epoch: 2})
		if found := len(j.Invariants.Findings()) > 0; found != healed {
			t.Errorf("healed %v: a second writer is found %v: %v", healed, found, j.Invariants.Findings())
		}
		j.OnFault(pause, true)
		j.OnFault(lies, true)
		if j.truth.Lies("a1") || healed && !well(j, "a1") {
			t.Errorf("healed %v: the end of a fault that was over changed something", healed)
		}
	}
}

// TestLostHeartbeats: only a long wait between a broker and a controller excuses, and not for long.
func TestLostHeartbeats(t *testing.T) {
	for _, c := range []struct {
		from, to string
		wait     time.Duration
		well     bool
	}{
		{"a1", "c1", time.Second, false},
		{"a1", "c1", time.Second - 1, true},
		{"a1", "a2", time.Minute, true},
		{"a2", "c1", time.Minute, true},
		{"c1", "a1", time.Second, false},
	} {
		j, now := testJudge()
		*now, j.setup.HeartbeatTimeout = int64(time.Minute), 3*time.Second
		j.OnRetransmit(c.from, c.to, c.wait)
		if *now += int64(c.wait); well(j, "a1") != c.well {
			t.Errorf("%+v: wrong when the packet arrives", c)
		}
		if *now += int64(5*time.Second) + 1; !well(j, "a1") {
			t.Errorf("%+v: still held later", c)
		}
	}
}

func TestOnlyAPacketThatServersStillAwaitDelaysAFailover(t *testing.T) {
	j, now := testJudge()
	j.OnRetransmit("a1", "c1", time.Second)
	j.OnRetransmit("p1", "a1", time.Minute)
	if *now += int64(400 * time.Millisecond); j.StillAwaited() != 600*time.Millisecond {
		t.Errorf("%v are left of the wait, want 600ms", j.StillAwaited())
	}
	if *now += int64(time.Second); j.StillAwaited() != 0 {
		t.Errorf("%v are left after the packet has arrived", j.StillAwaited())
	}
}

// TestLookingUsesUpNoFault: a fault that hits the next read waits for the node's.
func TestLookingUsesUpNoFault(t *testing.T) {
	j, _ := testJudge()
	disk, asked := vfs.NewMem(vfs.MemOptions{}), 0
	if err := vfs.WriteAtomic(disk, "brokerIdentity", []byte("cluster#broker-a#7#x")); err != nil {
		t.Fatal(err)
	}
	disk.SetFaults(vfs.FaultFunc(func(op vfs.Op) (f vfs.Fault) {
		if op.Kind == vfs.OpRead {
			asked++
			f.Err = vfs.ErrIO
		}
		return f
	}))
	j.truth.disk = func(string) *vfs.Mem { return disk }
	if id := j.truth.ID("a1"); id != 7 || asked != 0 {
		t.Errorf("broker %d, %d faults used", id, asked)
	}
}
