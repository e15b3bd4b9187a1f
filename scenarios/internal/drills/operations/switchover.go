package operations

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	byAdmin     harness.Variant = "admin"
	byMqadmin   harness.Variant = "mqadmin"
	slavesLag   harness.Variant = "slaves-lag"
	targetDies  harness.Variant = "target-dies"
	leaderDies  harness.Variant = "leader-dies"
	dledgerMode harness.Variant = "dledger"
)

// pauseLimit bounds the time without a writable master in an undisturbed switchover.
const pauseLimit = 2 * time.Second

var (
	targetLeads = clause("the chosen broker leads", "the broker that the operator named is the next master")
	shortPause  = clause("the pause is short", "the new master is writable within 2 s of the request; the figure switchPauseMillis has the time")
)

var _ = harness.Register(theme, procedure(switchover, func(s *harness.Setup) {
	s.Unclean = false
	switch s.Variant {
	case dledgerMode:
		s.Mode = broker.ModeDLedger
	case slavesLag:
		s.All, s.Count = false, 1
	case targetDies, leaderDies:
		allInSync(s)
	}
}, harness.Drill{
	ID: "D3", Name: "planned-switchover", Brief: "An operator moves the master under load",
	Economy:    harness.EarlyFaults | harness.ShortPhases,
	Story:      "An operator moves a live master under load: undisturbed, while only the master holds the newest messages, or while the target or the leading controller dies. Nothing is lost under any policy.",
	Variants:   []harness.Variant{byAdmin, byMqadmin, slavesLag, targetDies, leaderDies, dledgerMode},
	Assertions: []harness.Assertion{targetLeads, shortPause, audited, lossless, steps.AllRejoin},
}))

func switchover(o *operator) {
	at, target := o.One("@master/a"), o.anySlave()
	if !o.Setup.Is(dledgerMode) {
		at = o.leader()
	}
	request, soon := o.aboutReplica(wire.ReqSwitchMaster, target, login), time.Duration(o.rnd.Between(0, int64(30*time.Millisecond)))
	switch o.Setup.Variant {
	case byMqadmin:
		request = wire.NewRequest(wire.ReqElectMaster, 0, wire.ElectMasterRequest{ClusterName: harness.ClusterName, BrokerName: group, BrokerID: o.IDOf(target), DesignateElect: true}, nil)
	case slavesLag:
		o.Sever(sim.Cut, time.Second, o.Resolve("@master/a"), o.Resolve("@slaves/a"))
		o.Burst()
		o.wait(steps.ReplicationLag)
	case targetDies:
		o.After(soon, func() { o.strike(sim.CrashSilent, 8*time.Second, target) })
	case leaderDies:
		o.After(soon, func() { o.strike(sim.CrashExit, 3*time.Second, at) })
	}
	o.Operator("moves the master to " + target)
	o.Burst()
	began, f := o.World.Now(), o.ask(at, request)
	o.wait(pauseLimit)
	if o.Setup.Is(targetDies, leaderDies) {
		o.wait(8 * time.Second)
		return
	}
	o.awaitHealthy()
	o.expect(targetLeads, f.Head.Code == wire.CodeSuccess && o.One("@master/a") == target, o.One("@master/a")+" leads; the answer was: "+f.Head.Remark)
	if !o.Setup.Is(slavesLag) {
		e, ok := o.Judge.First(event.Writable, func(e event.Event) bool { return e.At > began && e.Node == target })
		o.Figure("switchPauseMillis", time.Duration(e.At-began).Milliseconds())
		o.expect(shortPause, ok && e.At-began < o.Within(pauseLimit), fmt.Sprint("writable after ", time.Duration(e.At-began)))
	}
	if o.Setup.Is(byAdmin) {
		o.expectAudit("switch", login)
	}
}
