package identity

import (
	"cmp"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, lostSynced)

const (
	oneLiar       harness.Variant = "one-disk"
	twoLiars      harness.Variant = "two-disks"
	evictedFirst  harness.Variant = "evicted-witness"
	othersAreGone harness.Variant = "others-gone"
)

var lostSynced = steps.Scripted(56*time.Second, loseSynced, harness.Drill{
	ID: "M-lost-synced", Name: "lost-synced-writes", Brief: "Disks lose writes that they had synced", Modes: []broker.Mode{broker.ModeController},
	Economy:  harness.Frugal,
	Story:    "All servers crash. Slaves whose disks have lost synced writes return first, and the master 20 s later. The election waits for it. Under a floor of 1, a survivor whose peers stay away is elected after the stated time.",
	Variants: []harness.Variant{oneLiar, twoLiars, evictedFirst, othersAreGone},
	Pin: func(_ *prng.Source, s *harness.Setup) {
		s.All, s.Min, s.Rate = true, 2, 20
		if s.Is(othersAreGone) {
			s.Min = 1
		}
		steps.Durable(s)
		steps.ShortTimers(s)
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(s.All && s.Replicas == 3 && !s.Lossy() && s.Is(othersAreGone) == (s.Min == 1), "three durable replicas, all in sync, and the variant's floor")
	},
	Assertions: []harness.Assertion{
		steps.NoLoss,
		steps.Assert("it waits, and then elects", "nobody is elected before a good copy is back or the wait is over, and somebody is afterwards", func(r *harness.Run) string {
			elected := steps.During(r, event.Elected)
			if len(elected) == 0 {
				return "nobody was elected"
			}
			early := elected[0].At < r.Stamp(steps.FaultBegan)+int64(crashAfter+masterAway)
			return cmp.Or(steps.Unless(!early, "elected at "+harness.Instant(elected[0].At)), steps.Unless(steps.AcksIn(r, 53*time.Second, 56*time.Second) > 0, "no send succeeds"))
		}),
	},
})

const (
	crashAfter = 6 * time.Second
	masterAway = 20 * time.Second
	lying      = 500 * time.Millisecond // less than the period of checkpoints and heartbeats
)

func loseSynced(r *harness.Run, lasts time.Duration) {
	master, slaves := r.One("@master/a"), r.Resolve("@slaves/a")
	if len(slaves) < 2 {
		return
	}
	liars, late, away := slaves[:1], []string{master, slaves[1]}, masterAway
	r.World.SetEra(nil)
	switch r.Setup.Variant {
	case twoLiars:
		liars, late = slaves, late[:1]
	case evictedFirst:
		late = late[:1]
		r.Strike(sim.CrashExit, crashAfter+time.Second, slaves[1])
	case othersAreGone:
		away = lasts - crashAfter
	}
	if !r.Setup.Is(othersAreGone) {
		r.After(crashAfter-lying, func() { r.Strike(sim.DiskLies, lying+time.Millisecond, liars...) })
	}
	r.After(crashAfter, func() {
		back := time.Second + time.Duration(steps.Choice(r, 2))*r.Setup.Replaced() // before or after the lease has ended
		r.Inject(&sim.Fault{Kind: sim.PowerLoss, Nodes: liars, For: int64(back), Arg: -1})
		r.Strike(sim.CrashSilent, away, late...)
		r.Strike(sim.CrashExit, time.Second, r.Resolve("@controllers")...)
	})
}
