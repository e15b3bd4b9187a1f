package damage

import (
	"testing"

	"lockstep/node/broker"
	"lockstep/storage"
	"lockstep/storage/vfs"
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
