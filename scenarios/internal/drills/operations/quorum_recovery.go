package operations

import (
	"fmt"
	"sync/atomic"
	"time"

	"lockstep/internal/event"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	oneSurvivor    harness.Variant = "one-survivor"
	noSurvivor     harness.Variant = "no-survivor"
	forcedSurvivor harness.Variant = "one-survivor-forced"
	forcedEmpty    harness.Variant = "no-survivor-forced"
	brokersRun     harness.Variant = "brokers-run"
)

// disaster says that the first controllers are lost: new ones must not initialise themselves.
type disaster struct{ atomic.Bool }

var (
	notWithQuorum = clause("a working cluster is not recovered", "while the controllers have a quorum, each of them refuses")
	waitsForAll   = clause("a stale set elects nobody", "a replica that was in sync in the recovered state, and has fallen behind since, is not elected while the others are down")
	epochsAbove   = clause("epochs are above all ever seen", "the first election after the recovery has a higher epoch than every election before it")
	leaseAwaited  = clause("the old lease is waited out", "nobody is elected within one lease of the old controllers' end")
)

var _ = harness.Register(theme, procedure(recoverQuorum, allInSync, harness.Drill{
	ID: "D6", Name: "quorum-recovery", Brief: "An operator recovers a lost controller quorum",
	Economy:  harness.Frugal,
	Story:    "The controllers' quorum is gone for good. The operator recovers from a survivor that missed a failover, or from an empty controller. Only a lagging replica may be running: the group waits for the others, or the operator forces its election and the loss is counted.",
	Variants: []harness.Variant{oneSurvivor, noSurvivor, forcedSurvivor, forcedEmpty, brokersRun},
	Controller: func(r *harness.Run, _ sim.Life, o *controller.Options) {
		o.Initialise = !harness.State[disaster](r).Load()
	},
	Assertions: []harness.Assertion{notWithQuorum, needsAccept, audited, waitsForAll, epochsAbove, leaseAwaited, stillElects, steps.AllRejoin,
		steps.Assert("only a forced election loses messages", "the ledger counts what the laggard lacked, and nothing otherwise", func(r *harness.Run) string {
			c := r.Judge.Ledger.Counts
			return steps.Unless(c.Lost == c.LossAllowed && (c.Lost > 0) == r.Setup.Is(forcedSurvivor, forcedEmpty), fmt.Sprintf("%d lost, %d of them allowed", c.Lost, c.LossAllowed))
		})},
}))

func recovery(backup []byte) func(wire.Consent) wire.Frame {
	return func(k wire.Consent) wire.Frame { return wire.NewRequest(wire.ReqRecoverControllers, 0, k, backup) }
}

func recoverQuorum(o *operator) {
	for _, n := range firstControllers() {
		f := o.ask(n, recovery(nil)(accepted))
		o.expect(notWithQuorum, f.Head.Code == wire.CodeInvalidRequest, fmt.Sprintf("%s answers %d", n, f.Head.Code))
	}
	seed := harness.Pick(o.rnd, firstControllers()...)
	others := steps.Others(firstControllers(), seed)
	o.strike(sim.CrashExit, 0, seed)
	laggard := moveOn(o)
	harness.State[disaster](o.Run).Store(true)
	o.strike(sim.WipeDisk, lookPause, others...)
	if !o.Setup.Is(oneSurvivor, forcedSurvivor) {
		o.strike(sim.WipeDisk, 0, seed)
		o.Judge.Invariants.Forgotten = true
	}
	o.strike(sim.Start, 0, seed)
	recoverFrom(o, "controller recover", seed, nil, laggard)
	for _, n := range others {
		o.addController(n)
	}
	expectFailover(o, seed)
	o.expectAudit("controller recover", accepted)
}

// moveOn outdates any copy of the controllers' state: a slave stops, and the others write
// in a new epoch. It returns that slave.
func moveOn(o *operator) string {
	laggard := o.anySlave()
	o.strike(sim.CrashExit, 0, laggard)
	o.awaitSet(2)
	o.do("moves the master", o.aboutReplica(wire.ReqSwitchMaster, o.One("@slave/a/0"), login))
	o.wait(time.Second)
	o.awaitSet(2)
	return laggard
}

// recoverFrom founds a cluster on seed, just after the old controllers were lost, and brings the group back.
func recoverFrom(o *operator, action, seed string, backup []byte, laggard string) {
	lost, highest := o.World.Now(), o.Truth.Refresh(group).Epoch
	o.Truth.Forgotten()
	holders := steps.Others(o.Resolve("@brokers/a"), laggard)
	if !o.Setup.Is(brokersRun) {
		o.strike(sim.CrashExit, 0, holders...)
	}
	o.strike(sim.Start, 0, laggard)
	o.status(seed)
	o.doLossy(action, func() string { return seed }, recovery(backup))
	if !o.Setup.Is(brokersRun) {
		o.wait(o.Setup.LeaseDuration + 5*time.Second)
		_, elected := steps.ElectionAfter(o.Run, lost)
		o.expect(waitsForAll, !elected, "the laggard was elected")
		if o.Setup.Is(forcedSurvivor, forcedEmpty) {
			o.doLossy("elect", o.leader, func(k wire.Consent) wire.Frame { return o.aboutReplica(wire.ReqForceElection, laggard, k) })
		}
		o.strike(sim.Start, 0, holders...)
	}
	var e event.Event
	o.await("an election", func() (ok bool) { e, ok = steps.ElectionAfter(o.Run, lost); return ok })
	o.expect(epochsAbove, e.Epoch > highest, fmt.Sprintf("epoch %d follows %d", e.Epoch, highest))
	o.expect(leaseAwaited, e.At-lost >= int64(o.Setup.LeaseDuration), fmt.Sprint("elected after ", time.Duration(e.At-lost)))
	o.awaitHealthy()
}
