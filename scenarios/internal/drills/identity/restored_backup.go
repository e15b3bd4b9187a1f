package identity

import (
	"fmt"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, restoredBackup)

// restoredBackup puts an older backup of a slave's disk back while it is a member.
var restoredBackup = &harness.Drill{
	ID: "P-restored-backup", Name: "restored-backup", Brief: "A slave is restored from an old backup",
	Economy: harness.Frugal,
	Story:   "A slave's disk is replaced by a backup of an earlier life: same store id, shorter log, a boot number that was used or that rises as ever. It comes back while it still is in the set, and the master dies. In the command that registers it this life stops being electable, raises its boot and leads nothing before it has joined again (P1).",
	Pin:     func(rnd *prng.Source, s *harness.Setup) { steps.Trio(rnd, s, 2, 3, 3); s.NotCatchup = 15 * time.Second },
	Begin:   func(r *harness.Run) { r.Stage("restore-backup", func(f *sim.Fault) { restoreBackup(r, f) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("restore-backup", c.Between(2*time.Second, 4*time.Second), c.Drawn(15*time.Second, 22*time.Second), c.Rnd.Between(0, 3))}
	},
	Chaos: int64(75 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"registered older copy", "master lost"}},
	Assertions: []harness.Assertion{
		{Name: "not electable in the same command", Text: "when the older copy has registered, the committed record does not let it be elected", Check: func(r *harness.Run) string {
			if r.Stamp("electable copy") > 0 {
				return "the registration of the older copy left it electable at " + harness.Instant(r.Stamp("electable copy"))
			}
			return ""
		}},
		{Name: "never leads before it joins", Text: "the restored life is not elected until a set names it again", Check: func(r *harness.Run) string {
			return steps.ElectedWithout(r, harness.GroupName(0), r.Victim, r.Stamp("restored"))
		}},
		{Name: "its boot rises above every boot used", Text: "the life that joins carries a boot number no other life of the store had", Check: func(r *harness.Run) string {
			used, last := map[int]bool{}, 0
			for i := range r.Judge.Events {
				e := &r.Judge.Events[i]
				if e.Kind != event.BrokerRegistered || e.Broker != r.Victim || e.Group != harness.GroupName(0) {
					continue
				}
				_, boot := storeOf(e.Text)
				if e.At < r.Stamp("restored") {
					used[boot] = true
				} else {
					last = boot
				}
			}
			if used[last] || last == 0 {
				return fmt.Sprintf("the restored store ended up with boot %d", last)
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// restoreBackup takes a backup, lets the slave restart once (unless the argument is 2
// or 3: then the boot number rises as ever, and only the length of the log tells), and
// puts the backup back some seconds later; then the master dies, and with an odd
// argument the other slave too.
func restoreBackup(r *harness.Run, f *sim.Fault) {
	b := r.Aim(r.One("@slave/a/0"))
	image := r.Disk(b).Snapshot()
	if f.Arg < 2 {
		r.Strike(sim.CrashExit, 500*time.Millisecond, b)
	}
	back := func(e event.Event) bool { return steps.OfBroker(r.Victim)(e) && r.Stamp("restored") > 0 }
	r.After(11*time.Second, func() {
		r.Strike(sim.CrashExit, 300*time.Millisecond, b)
		r.Restore(b, image)
		r.Note("restored")
		r.On(event.BrokerRegistered, back, func(event.Event) {
			r.Mark("registered older copy")
			if m, ok := member(r, b); ok && m.Electable {
				r.Note("electable copy")
			}
			steps.LoseMaster(r, f, b)
		})
	})
}

// member is what the committed record says of the node's broker.
func member(r *harness.Run, node string) (controller.Member, bool) {
	rec := r.Truth.Refresh(harness.GroupOf(node))
	id := r.IDOf(node)
	for i := range rec.Members {
		if rec.Members[i].ID == id {
			return rec.Members[i], true
		}
	}
	return controller.Member{}, false
}

// storeOf is the store part of an incarnation's text, "id@store/boot".
func storeOf(incarnation string) (store string, boot int) {
	_, rest, _ := strings.Cut(incarnation, "@")
	store, text, _ := strings.Cut(rest, "/")
	_, _ = fmt.Sscanf(text, "%d", &boot) // boot stays 0 without a number
	return store, boot
}
