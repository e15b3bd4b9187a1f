package harness

import (
	"testing"

	"lockstep/internal/prng"
	"lockstep/storage/vfs"
)

// corrupted runs a quiet world and damages one thing in it before it is judged.
func corrupted(t *testing.T, damage func(r *Run)) *Run {
	t.Helper()
	d, err := Find("S0")
	if err != nil {
		t.Fatal(err)
	}
	small := *d
	small.Pin = func(_ *prng.Source, s *Setup) {
		*s = StandardSetup()
		s.Groups = 1
	}
	r, err := prepare(&small, 1, RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.World.Close()
	r.act()
	if len(r.Findings) > 0 {
		t.Fatalf("before any damage: %v", r.Findings)
	}
	r.healing.Begin(true) // the judges look at all of them
	damage(r)
	return r
}

// TestJudgesSeeDamage: each comparison of the end of a run fails when one thing in
// it is not as it should be, and passes when all is.
func TestJudgesSeeDamage(t *testing.T) {
	entry := func(disk *vfs.Mem) error {
		const name = "consumequeue/" + Topic + "/0/00000000000000000000"
		raw, err := vfs.ReadFile(disk, name)
		if err != nil {
			return err
		}
		raw[7]++
		return vfs.WriteAtomic(disk, name, raw)
	}
	corrupted(t, func(r *Run) {
		if why := r.healing.Unsettled(); why != "" {
			t.Errorf("undamaged: %s", why)
		}
		group := GroupName(0)
		rec := r.Truth.Refresh(group)
		master, slave := r.Truth.Node(group, rec.Master), r.One("@slave/a/0")
		queue := r.Load.QueueName(group, Topic, 0)
		told := r.Load.Offsets[queue]
		if told == nil || told.Done <= 0 {
			t.Fatalf("nothing was committed: %+v", told)
		}
		r.offsets.CheckOffsets(group, master, 2)
		if len(r.Findings) != 0 || r.Judge.Marks["committed offset kept across a failover"] == 0 {
			t.Errorf("kept offsets: %v, marks %v", r.Findings, r.Judge.Marks)
		}
		told.Done += 1000
		r.offsets.CheckOffsets(group, master, 2)
		if len(r.Findings) != 1 || r.Findings[0].Name != "offset-lost" {
			t.Errorf("a commit that was answered and is not there: %v", r.Findings)
		}
		r.Judge.Led[group] = 3
		r.offsets.CheckOffsets(group, master, 2)
		if len(r.Findings) != 1 {
			t.Errorf("a master that another has replaced: %v", r.Findings)
		}
		r.offsets.CheckOffsets(group, master, 3)
		if len(r.Findings) != 2 {
			t.Errorf("a commit that is not there at the newest master: %v", r.Findings)
		}
		told.Done -= 1000
		if err := entry(r.World.Node(slave).Disk()); err != nil {
			t.Fatal(err)
		}
		if why := r.healing.Unsettled(); why == "" {
			t.Error("a damaged consume queue entry of a slave passes")
		}
	})
}
