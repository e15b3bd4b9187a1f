package matrix

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, noFlapping)

const (
	equallySlow    harness.Variant = "equally-slow-disks"
	farSlave       harness.Variant = "far-slave"
	thinLinks      harness.Variant = "thin-links"
	shortPauses    harness.Variant = "short-pauses"
	allCut         harness.Variant = "all-brokers-cut"
	repeatedPauses harness.Variant = "repeated-pauses"
)

var noFlapping = steps.Scripted(40*time.Second, disturb, harness.Drill{
	ID: "A21", Name: "no-flapping", Brief: "Trouble that no failover would cure causes none", Modes: []broker.Mode{broker.ModeController},
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "Trouble that no other master or set would cure changes neither: equally slow disks, a slave 50 ms further away, bursts over thin links, pauses of a second, or brokers that all lose each other. Pauses just above the time-out soon lengthen it.",
	Variants: []harness.Variant{equallySlow, allCut, shortPauses, repeatedPauses, farSlave, thinLinks},
	Pin:      defaultTimes,
	Needs: func(s *harness.Setup) string {
		return cmp.Or(steps.Replicas2(s), steps.Unless(s.HeartbeatTimeout == 1500*time.Millisecond && s.SuspectAfter() == s.HeartbeatTimeout && s.Min > 1, "the default times and a floor of 2"))
	},
	Assertions: []harness.Assertion{
		steps.Assert("the master stays", "nobody is elected", steps.Never(event.Elected), equallySlow, farSlave, thinLinks, shortPauses, allCut),
		steps.Assert("the set stays", "no member leaves", steps.Never(event.SetAltered), equallySlow, farSlave, thinLinks, shortPauses),
		steps.Assert("patience grows", "of ten pauses of one slave, only the first costs it its place", func(r *harness.Run) string {
			drops := slices.DeleteFunc(steps.During(r, event.SetAltered), func(e event.Event) bool { return len(e.Set) == r.Setup.Replicas })
			return steps.Unless(len(drops) <= 1, fmt.Sprintf("it left the set %d times", len(drops)))
		}, repeatedPauses),
		steps.PromisedLoss,
	},
})

func disturb(r *harness.Run, lasts time.Duration) {
	master, slaves, brokers := r.One("@master/a"), r.Resolve("@slaves/a"), r.Resolve("@brokers/a")
	every := func(period time.Duration, do func(i int)) {
		for i := range int(lasts/period) - 1 {
			r.After(time.Duration(i)*period, func() { do(i) })
		}
	}
	switch r.Setup.Variant {
	case equallySlow:
		r.Inject(&sim.Fault{Kind: sim.DiskSlow, Nodes: brokers, For: int64(lasts), Arg: int64(2500*time.Millisecond) / r.Setup.World.DiskSync.Hi})
	case farSlave:
		delay(r, lasts, master, slaves[0], 50*time.Millisecond)
	case thinLinks:
		r.Inject(&sim.Fault{Kind: sim.Bandwidth, Shape: sim.Split, Sides: [][]string{{master}, slaves}, For: int64(lasts), Arg: 20_000})
		every(8*time.Second, func(int) {
			for range 30 {
				r.Burst()
			}
		})
	case shortPauses:
		servers := append(brokers, r.One("@leader"))
		every(3*time.Second, func(i int) { r.Strike(sim.Pause, time.Second, servers[i%len(servers)]) })
	case repeatedPauses:
		every(lasts/11, func(int) { r.Strike(sim.Pause, 2*time.Second, slaves[0]) })
	case allCut:
		for i := range len(brokers) - 1 {
			r.Sever(sim.Cut, lasts, brokers[i:i+1], brokers[i+1:])
		}
	}
}
