package identity

import (
	"time"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage/vfs"
)

var _ = harness.Register(theme, longerLogOutside)

const (
	pair harness.Variant = "pair"
	trio harness.Variant = "trio"
)

var longerLogOutside = steps.Scripted(34*time.Second, restoreTheSet, harness.Drill{
	ID: "M-longer-outside", Name: "longer-outside", Brief: "The longest log is outside the in-sync set", Modes: []broker.Mode{broker.ModeController}, Beyond: true,
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "A slave is stopped and leaves the set. The rest of the set is then restored from older snapshots. The slave returns first with the longest log, and is elected (P25).",
	Variants: []harness.Variant{pair, trio},
	Pin: func(_ *prng.Source, s *harness.Setup) {
		s.All, s.Replicas, s.Min, s.Rate = true, 3, 2, 20
		if s.Is(pair) {
			s.Replicas, s.Min = 2, 1
		}
		steps.Durable(s)
		steps.ShortTimers(s)
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(s.All && s.Min == s.Replicas-1 && !s.Lossy(), "durable replicas, all in sync, and a floor of one less than their number")
	},
	Assertions: []harness.Assertion{
		steps.Assert("the longest log leads", "the slave outside the set wins the election after the restore", func(r *harness.Run) string {
			e, ok := steps.ElectionAfter(r, r.Stamp("restored"))
			return steps.Unless(ok && e.Broker == r.Victim, "the election was: "+e.String())
		}),
	},
})

func restoreTheSet(r *harness.Run, _ time.Duration) {
	slave := r.Aim(r.One("@slave/a/0"))
	members, images := steps.Others(r.Resolve("@brokers/a"), slave), map[string]*vfs.Image{}
	for _, m := range members {
		images[m] = r.Disk(m).Snapshot()
	}
	r.World.SetEra(nil)
	r.After(3*time.Second, func() {
		id := r.IDOf(slave)
		stopped := r.Strike(sim.Stop, 20*time.Second, slave)
		r.On(event.SetAltered, func(e event.Event) bool { return !e.Set.Has(id) }, func(event.Event) {
			r.Note("restored")
			r.SwapDisk("restore-disk", 4*time.Second, members...)
			for _, m := range members {
				r.Restore(m, images[m])
				r.Judge.Restored(m)
			}
			r.After(time.Second, func() { r.End(stopped) })
		})
	})
}
