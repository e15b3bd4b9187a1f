package identity

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

var _ = harness.Register(theme, otherCluster)

// otherCluster puts the store of another cluster on a member's node.
var otherCluster = &harness.Drill{
	ID: "M-other-cluster", Name: "other-cluster", Brief: "A slave returns with another cluster's store",
	Economy: harness.Frugal,
	Story:   "A member comes back with the store of another cluster whose groups have the same names: its epochs begin alike, its bytes are others. It is told apart by the store in which its log began, joins no set and says what to do; with an empty disk it is taken in again.",
	Pin:     func(rnd *prng.Source, s *harness.Setup) { steps.Trio(rnd, s, 3); s.NotCatchup = 3 * time.Second },
	Begin: func(r *harness.Run) {
		r.Stage("other-cluster", func(f *sim.Fault) {
			b := r.Aim(r.One("@slave/a/0"))
			img, err := foreign(r.Disk(b).Snapshot())
			if err != nil {
				r.Fail("plan", "stale", "%s: %v", b, err)
				return
			}
			r.Strike(sim.CrashExit, 300*time.Millisecond, b)
			r.Lost(b, "the store of another cluster is put on")
			r.Disk(b).Restore(img)
			r.Note("foreign")
			r.After(time.Duration(f.For), func() {
				r.Note("corrected")
				r.ReplaceDisk(b)
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("other-cluster", c.Between(5*time.Second, 8*time.Second), c.Drawn(15*time.Second, 20*time.Second), 0)}
	},
	Chaos: int64(50 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{Name: "the foreign store is named", Text: "the node says that its log is another cluster's", Check: func(r *harness.Run) string {
			if e, ok := r.Judge.First(event.RebuildNeeded, func(e event.Event) bool { return e.Node == r.VictimNode && e.At > r.Stamp("foreign") }); !ok || !strings.Contains(e.Text, "another cluster") {
				return fmt.Sprintf("%s said %q", r.VictimNode, e.Text)
			}
			return ""
		}},
		{Name: "the foreign store joins nothing", Text: "no set names the broker before its disk was replaced", Check: func(r *harness.Run) string {
			left, ok := r.Judge.First(event.SetAltered, func(e event.Event) bool { return e.At > r.Stamp("foreign") && !e.Set.Has(r.Victim) })
			if back, again := r.Judge.First(event.SetAltered, func(e event.Event) bool { return ok && e.At > left.At && e.Set.Has(r.Victim) }); again && back.At < r.Stamp("corrected") {
				return fmt.Sprintf("broker %d is back in the set at %s", r.Victim, harness.Instant(back.At))
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// foreign makes an image the store of another cluster: its log began elsewhere, and
// nothing is known of this group. All else is alike, as it is where two clusters were
// set up and used in the same way.
func foreign(img *vfs.Image) (*vfs.Image, error) {
	disk := vfs.NewMem(vfs.MemOptions{})
	disk.Restore(img)
	const own = "lockstep"
	names, err := disk.List(own)
	for _, name := range names {
		if name != "index" { // derived from the log, which stays
			err = errors.Join(err, disk.Remove(own+"/"+name))
		}
	}
	elsewhere := ha.StoreID(strings.Repeat("e", 32))
	err = errors.Join(err, vfs.WriteAtomic(disk, storage.NameHighestEpoch, storage.EncodeHighestEpoch(1, elsewhere)))
	return disk.Snapshot(), err
}
