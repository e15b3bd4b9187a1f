package disks

import (
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

var _ = harness.Register(theme, fullMaster)

var fullMaster = healthDrill(harness.Drill{
	ID: "M-full-master", Name: "full-master", Brief: "The master's disk fills up",
	Economy:    harness.Frugal,
	Story:      "The master's disk fills up while its slaves have room. It hands over once, without loss under any policy, and rejoins when it has room again.",
	Pin:        func(rnd *prng.Source, s *harness.Setup) { s.All = harness.Pick(rnd, true, false) },
	Assertions: []harness.Assertion{successorWrites, electionsAfterFault(1), victimRejoins},
}, func(r *harness.Run) { r.Strike(sim.DiskFull, sickFor, r.Aim(r.One("@master/a"))) })
