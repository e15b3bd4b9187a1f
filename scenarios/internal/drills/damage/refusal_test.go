package damage

import (
	"slices"
	"testing"

	"lockstep/node/broker"
	"lockstep/storage"
	"lockstep/storage/vfs"
	"lockstep/storage/vfs/spoil"
)

func TestOnlySalvagedBytesMayBeCut(t *testing.T) {
	const name, file = "a1", "commitlog/00000000000000000000"
	write := func(disk *vfs.Mem, dir, file, content string) {
		t.Helper()
		if err := vfs.MkdirAllSync(disk, dir); err != nil {
			t.Fatal(err)
		}
		if err := vfs.WriteAtomic(disk, file, []byte(content)); err != nil {
			t.Fatal(err)
		}
	}
	for kept, want := range map[string]string{"6\nsecond third": "", "6\nsecond": file, "13\nthird": file, "": file} {
		c := newCluster(Cell{Place: Place{Mode: broker.ModeClassic, Nodes: 1}, Faults: []Fault{{Role: Master}}})
		write(c.disk(name), "commitlog", file, "first second third\x00\x00")
		x := &trial{cluster: c, before: c.images(), damaged: c.images()}
		write(c.disk(name), "commitlog", file, "first ")
		write(c.disk(name), "lockstep", storage.NameSalvaged, kept)
		if got := x.destroyed(name); got != want {
			t.Errorf("with %q salvaged, %q counts as destroyed, want %q", kept, got, want)
		}
		c.world.Close()
	}
}

// One broker has lost its broker id, and the other is rolled back. Once the log is restored, neither sees a fault of its own.
func TestControllersAdviseWhenNoBrokerDoes(t *testing.T) {
	cell := Cell{Place: Place{Mode: broker.ModeController, Nodes: 2}, Moved: true,
		Faults: []Fault{{Master, spoil.WholeStore, spoil.Flipped}, {Slave, spoil.WholeStore, spoil.Older}}, Seed: 8567165528192942754}
	if v := Run(cell); v.Outcome != Refused || !slices.Equal(v.Remedies, []Remedy{Restore, ElectByDoctor}) {
		t.Errorf("%s: %+v", cell, v)
	}
	silent := &trial{cluster: &cluster{blocked: "waiting for 2"}}
	if followed := silent.followAdvice(0); len(followed) > 0 {
		t.Errorf("nobody names a remedy, and the operator follows %v", followed)
	}
}

// A store without any copy of its id counts as replaced, as it does without lockstep/.
func TestOnlyALoneStoreWithoutItsIDMayNeedAnElection(t *testing.T) {
	for _, c := range []struct {
		nodes int
		boot  spoil.Kind
		want  Outcome
	}{{1, spoil.Unreadable, Refused}, {1, spoil.Older, Healed}, {3, spoil.Unreadable, Healed}} {
		cell := Cell{Place: Place{broker.ModeController, c.nodes, true}, Seed: 15791842687456919530,
			Faults: []Fault{{Master, "lockstep/boot", c.boot}, {Master, "lockstep/store", spoil.Zeroed}}}
		if v := Run(cell); v.Outcome != c.want {
			t.Errorf("%s: want outcome %d, got %+v", cell, c.want, v)
		}

		x := &trial{cluster: newCluster(cell)}
		for _, f := range cell.Faults {
			x.wounds = append(x.wounds, wound{Fault: f, node: x.brokers[0]})
		}
		if x.mustHeal() != (c.want == Healed) {
			t.Errorf("%s: mustHeal is %v", cell, x.mustHeal())
		}
		x.world.Close()
	}
}
