package operations

import (
	"slices"

	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const laggardFirst harness.Variant = "laggard-first"

var damageRefused = clause("a damaged backup is refused", "one flipped bit is found before anything changes")

var _ = harness.Register(theme, procedure(backupAndRestore, fiveMachines, harness.Drill{
	ID: "D8", Name: "backup", Brief: "The controllers are restored from an old backup",
	Economy:  harness.Frugal,
	Story:    "The controllers are backed up under load. After a set change and an election they are all lost, and the outdated backup is restored on new machines. It lowers no epoch and elects no laggard.",
	Variants: []harness.Variant{brokersRun, laggardFirst},
	Controller: func(r *harness.Run, l sim.Life, o *controller.Options) {
		if slices.Contains(firstControllers(), l.Node) {
			o.Peers, o.Initialise = o.Peers[:3], !harness.State[disaster](r).Load()
		} else {
			o.Peers, o.Initialise, o.AllowEvenPeers = o.Peers[3:], false, true
		}
	},
	Assertions: []harness.Assertion{damageRefused, needsAccept, audited, waitsForAll, epochsAbove, leaseAwaited, lossless, steps.AllRejoin},
}))

func backupAndRestore(o *operator) {
	o.do("moves the master", o.aboutReplica(wire.ReqSwitchMaster, o.anySlave(), login))
	o.awaitHealthy()
	backup := o.do("takes a backup", wire.NewRequest(wire.ReqBackupControllers, 0, nil, nil)).Body
	if o.stuck() {
		return
	}
	damaged := slices.Clone(backup)
	damaged[o.rnd.Intn(len(damaged))] ^= 1
	f := o.ask("c4", recovery(damaged)(accepted))
	o.expect(damageRefused, f.Head.Code == wire.CodeInvalidRequest && o.status("c4").Cluster == "", "it was restored")

	laggard := moveOn(o)
	harness.State[disaster](o.Run).Store(true)
	o.strike(sim.WipeDisk, 0, firstControllers()...)
	recoverFrom(o, "restore", "c4", backup, laggard)
	o.addController("c5")
	o.expectAudit("switch", login)
}
