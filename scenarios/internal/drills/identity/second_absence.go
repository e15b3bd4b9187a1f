package identity

import (
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, secondAbsence)

var secondAbsence = steps.Scripted(66*time.Second, swapAbsentees, harness.Drill{
	ID: "M-second-absence", Name: "second-absence", Brief: "The awaited master crashes a second time", Modes: []broker.Mode{broker.ModeController},
	Economy: harness.Frugal,
	Story:   "Both members of the set crash, and the slave's disk has lost synced writes. The master returns and waits 50 s for it. The master then crashes again just as the others return. It gets a wait of its own (P25).",
	Pin: func(_ *prng.Source, s *harness.Setup) {
		s.All, s.Min, s.Rate = true, 2, 20
		steps.Durable(s)
		steps.ShortTimers(s)
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(s.All && s.Replicas == 3 && s.Min == 2 && !s.Lossy(), "three durable replicas, all in sync, and a floor of 2")
	},
	Assertions: []harness.Assertion{steps.NoLoss},
})

func swapAbsentees(r *harness.Run, _ time.Duration) {
	const away = 50 * time.Second
	master, liar, outsider := r.One("@master/a"), r.One("@slave/a/0"), r.One("@slave/a/1")
	r.World.SetEra(nil)
	r.Strike(sim.CrashExit, crashAfter+away, outsider)
	r.After(crashAfter-lying, func() { r.Strike(sim.DiskLies, lying+time.Millisecond, liar) })
	r.After(crashAfter, func() {
		r.Inject(&sim.Fault{Kind: sim.PowerLoss, Nodes: []string{liar}, For: int64(away), Arg: -1})
		r.Strike(sim.CrashExit, time.Second, append(r.Resolve("@controllers"), master)...)
	})
	r.After(crashAfter+away-time.Second, func() { r.Strike(sim.CrashExit, 8*time.Second, master) })
}
