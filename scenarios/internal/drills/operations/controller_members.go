package operations

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	quorumLost   harness.Variant = "quorum-lost"
	missedChange harness.Variant = "missed-change"
)

// reinstalled holds the first controllers that got a new disk and a file that lists all five.
type reinstalled struct{ nodes sync.Map }

var (
	membersAgree = clause("all members agree", "after each change every member lists the same voters, also one that was down and has an old configuration file")
	quorumKept   = clause("a removal keeps the quorum", "with one of three controllers down, removing another is refused")
	stillElects  = clause("the new controllers elect", "with one of them down, they replace a dead master")
)

var _ = harness.Register(theme, procedure(changeControllers, fiveMachines, harness.Drill{
	ID: "D5", Name: "controller-members", Brief: "Controllers are added, removed and replaced",
	Economy:  harness.Frugal,
	Story:    "Three controllers become five and three again, one is replaced, and the leadership is transferred. During each change the leader dies or the quorum is cut, or one controller misses the additions.",
	Variants: []harness.Variant{leaderDies, quorumLost, missedChange},
	Controller: func(r *harness.Run, l sim.Life, o *controller.Options) {
		if _, fresh := harness.State[reinstalled](r).nodes.Load(l.Node); !fresh && slices.Contains(firstControllers(), l.Node) {
			o.Peers = o.Peers[:3]
		}
	},
	Assertions: []harness.Assertion{membersAgree, quorumKept, stillElects, audited, lossless, steps.AllRejoin},
}))

// fiveMachines leaves room for two controllers beyond the first three.
func fiveMachines(s *harness.Setup) {
	allInSync(s)
	s.Controllers = 5
}

func firstControllers() []string { return harness.Names(3, harness.ControllerNode) }

func changeControllers(o *operator) {
	members := firstControllers()
	add := func(n string) {
		disturbed(o, members, func() { o.addController(n) })
		members = append(members, n)
	}
	remove := func() string {
		n := harness.Pick(o.rnd, members...)
		disturbed(o, members, func() { o.do("removes "+n, aboutController(wire.ReqRemoveController, n)) })
		members = steps.Others(members, n)
		expectMembers(o, members)
		return n
	}
	followers := steps.Others(members, o.leader())
	if o.Setup.Is(missedChange) {
		o.strike(sim.CrashExit, 0, followers[0])
		o.wait(2 * time.Second)
		f := o.ask(o.leader(), aboutController(wire.ReqRemoveController, followers[1]))
		o.expect(quorumKept, f.Head.Code == wire.CodeInvalidRequest, fmt.Sprint("code ", f.Head.Code))
	}
	add("c4")
	add("c5")
	disturbed(o, members, func() { o.transferLeader("c5") })
	if o.Setup.Is(missedChange) {
		o.strike(sim.Start, 0, followers[0])
	}
	expectMembers(o, members)
	remove()
	remove()

	replaced := remove()
	harness.State[reinstalled](o.Run).nodes.Store(replaced, true)
	o.strike(sim.WipeDisk, lookPause, replaced)
	add(replaced)
	expectMembers(o, members)
	o.expectAudit("controller add", login)
	o.expectAudit("controller remove", login)
	expectFailover(o, members[0])
}

// disturbed performs a change while the variant's fault strikes, and waits for the fault's end.
func disturbed(o *operator, members []string, change func()) {
	const lasts = 2500 * time.Millisecond
	leader, began := o.leader(), o.World.Now()
	o.After(time.Duration(o.rnd.Between(0, int64(20*time.Millisecond))), func() {
		switch o.Setup.Variant {
		case leaderDies:
			o.strike(sim.PowerLoss, lasts, leader)
		case quorumLost:
			o.Inject(&sim.Fault{Kind: sim.Cut, Shape: sim.Split, Sides: slices.Collect(slices.Chunk(members, 1)), For: int64(lasts)})
		}
	})
	change()
	o.wait(max(0, lasts+time.Second-time.Duration(o.World.Now()-began)))
}

func expectMembers(o *operator, members []string) {
	var want, got []string
	for _, n := range slices.Sorted(slices.Values(members)) {
		want = append(want, controllerID(n))
	}
	for _, n := range members {
		agrees := o.eventually(func() bool {
			got = nil
			for _, m := range o.status(n).Members {
				if m.Role != wire.ControllerLearner {
					got = append(got, m.ID)
				}
			}
			slices.Sort(got)
			return slices.Equal(got, want)
		})
		o.expect(membersAgree, agrees, fmt.Sprintf("%s lists %v, not %v", n, got, want))
	}
}

// expectFailover kills the master and one controller.
func expectFailover(o *operator, controller string) {
	o.awaitHealthy()
	master := o.One("@master/a")
	o.strike(sim.CrashExit, 0, master, controller)
	o.expect(stillElects, o.eventually(func() bool { return o.One("@master/a") != master }), "no election")
	o.strike(sim.Start, 0, master, controller)
}
