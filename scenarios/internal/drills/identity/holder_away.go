package identity

import (
	"fmt"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, holderAway)

const (
	holderStops   harness.Variant = "stopping"
	holderRepairs harness.Variant = "repairing"
)

var holderAway = steps.Scripted(30*time.Second, keepHolderAway, harness.Drill{
	ID: "M-holder-away", Name: "holder-away", Brief: "An election waits for the only full copy", Modes: []broker.Mode{broker.ModeController}, Beyond: true,
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "A master acknowledges alone while its slaves are cut off. It then stops, or restarts with a damaged record that only a slave can supply. The election waits for it, because it has the longest log (P25).",
	Variants: []harness.Variant{holderStops, holderRepairs},
	Pin: func(_ *prng.Source, s *harness.Setup) {
		steps.Durable(s)
		steps.ShortTimers(s)
		s.All, s.Count, s.Replicas, s.Min, s.Rate = false, 1, 3, 2, 20
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(!s.All && s.Count == 1 && s.Replicas == 3, "three replicas and inSyncReplicas=1")
	},
	Assertions: []harness.Assertion{
		steps.Assert("the holder is awaited", "somebody is elected, and nothing is lost although the policy would allow it", func(r *harness.Run) string {
			e, ok := steps.ElectionAfter(r, r.Stamp(steps.FaultBegan))
			lost := r.Judge.Ledger.Counts.Lost
			return steps.Unless(ok && lost == 0, fmt.Sprintf("%d lost, and the election was: %s", lost, e))
		}),
	},
})

func keepHolderAway(r *harness.Run, _ time.Duration) {
	const away = 14 * time.Second
	master, slaves := r.One("@master/a"), r.Resolve("@slaves/a")
	r.World.SetEra(nil)
	r.Sever(sim.Cut, away, []string{master}, slaves)
	r.After(time.Second, func() {
		if r.Setup.Is(holderStops) {
			r.Strike(sim.Stop, away, master)
			return
		}
		r.Strike(sim.CrashExit, 200*time.Millisecond, master)
		r.Inject(&sim.Fault{Kind: sim.DiskRot, Nodes: []string{master}, Text: fmt.Sprintf("commitlog/%020d@2", 0)}) // the size of the first record
	})
}
