package harness

import (
	"fmt"
	"time"

	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// What operators do to disks. They take the disk out of the node: no fault that is
// under way there, and no crash that waits for the node's next file operation, has a
// part in what they read and write.

// Disk is the disk of a node; an empty one for "", which is what a role is that
// nobody plays.
func (r *Run) Disk(node string) *vfs.Mem {
	if node == "" {
		return vfs.NewMem(vfs.MemOptions{})
	}
	return r.World.Node(node).Disk()
}

// Lost tells ledger and truth that an operator or fault replaced what a broker's
// disk held.
func (r *Run) Lost(node, why string) {
	r.Truth.keep(node)
	r.Judge.Ledger.StoreLost(GroupOf(node), r.IDOf(node), why)
	r.tell(why + " " + node)
	r.Truth.forget(node)
}

// tell adds a line to the report's timeline.
func (r *Run) tell(what string) {
	r.Judge.Timeline = append(r.Judge.Timeline, TimelineEntry{At: seconds(r.World.Now()), What: what})
}

// Operator tells in the report what an operator does now: these lines are no faults.
func (r *Run) Operator(does string) { r.tell("operator " + does) }

// Restore puts an image back on a node that is down.
func (r *Run) Restore(node string, img *vfs.Image) {
	r.Lost(node, "an older backup is restored on")
	r.Disk(node).Restore(img)
}

// ReplaceDisk is the operator who gives a node an empty disk and starts it.
func (r *Run) ReplaceDisk(node string) {
	r.Operator("replaces the disk of " + node)
	r.Strike(sim.WipeDisk, 500*time.Millisecond, node)
}

// Rewipe gives a node that holds an identity an empty disk with the identity file put
// back: the same broker id, another store. A node without one cannot play this part.
func (r *Run) Rewipe(node string, lasts time.Duration) {
	img, err := EmptyBut(r.Disk(node), storage.NameIdentity)
	if err != nil {
		r.Fail("plan", "stale", "keep the identity of %s: %v", node, err)
		return
	}
	if r.Strike(sim.WipeDisk, lasts, node).Fired > 0 {
		r.Disk(node).Restore(img)
	}
}

// Reinstall gives a node an empty disk and keeps its identity if there is one to keep:
// a replica whose disk was lost before it had registered again comes as a new one.
func (r *Run) Reinstall(node string, lasts time.Duration) {
	if _, err := EmptyBut(r.Disk(node), storage.NameIdentity); err != nil || r.identityRotted(node) { // never written, or damaged
		r.Mark("joined as a new broker")
		r.Strike(sim.WipeDisk, lasts, node)
		return
	}
	r.Rewipe(node, lasts)
}

// identityRotted reports whether a node's identity file no longer names its broker.
func (r *Run) identityRotted(node string) bool {
	raw, _ := r.Disk(node).CachedFile(storage.NameIdentity)
	cluster, group, id, _, err := storage.DecodeIdentity(raw)
	return err != nil || cluster != ClusterName || group != GroupOf(node) || id != r.IDOf(node)
}

// EmptyBut is the image of an empty disk that keeps some files of another.
func EmptyBut(old *vfs.Mem, names ...string) (*vfs.Image, error) {
	old, disk := old.Clone(), vfs.NewMem(vfs.MemOptions{})
	for _, name := range names {
		raw, err := vfs.ReadFile(old, name)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", name, err)
		}
		if err := vfs.WriteAtomic(disk, name, raw); err != nil {
			return nil, fmt.Errorf("write %s: %w", name, err)
		}
	}
	return disk.Snapshot(), nil
}

// WithFile is an image in which one file is as another disk has it.
func WithFile(img *vfs.Image, from *vfs.Mem, name string) (*vfs.Image, error) {
	raw, err := vfs.ReadFile(from.Clone(), name)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	disk := vfs.NewMem(vfs.MemOptions{})
	disk.Restore(img)
	if err := vfs.WriteAtomic(disk, name, raw); err != nil {
		return nil, fmt.Errorf("write %s: %w", name, err)
	}
	return disk.Snapshot(), nil
}
