package operations

import (
	"fmt"
	"slices"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// operator sends the requests of lockstep admin, and runs the world while it waits. Once a
// step has failed the run, the later ones do nothing.
type operator struct {
	*harness.Run
	rnd *prng.Source
}

const (
	stepLimit   = time.Minute
	answerLimit = 6 * time.Second
	lookPause   = 200 * time.Millisecond
)

var (
	group    = harness.GroupName(0)
	login    = wire.Consent{Login: "alice"}
	accepted = wire.Consent{Login: "alice", AcceptLoss: true, Reason: "drill"}
)

func (o *operator) stuck() bool { return len(o.Findings)+len(o.World.Findings()) > 0 }

func (o *operator) wait(d time.Duration) {
	if !o.stuck() {
		o.World.Run(o.World.Now() + int64(d))
	}
}

// eventually reports whether the condition comes to hold within stepLimit.
func (o *operator) eventually(holds func() bool) bool {
	for end := o.World.Now() + int64(stepLimit); !o.stuck() && o.World.Now() < end; o.wait(lookPause) {
		if holds() {
			return true
		}
	}
	return false
}

func (o *operator) await(what string, holds func() bool) {
	if !o.eventually(holds) && !o.stuck() {
		o.Fail("liveness", "step-stuck", "waited %v for %s; %s", stepLimit, what, steps.Complaints(o.Run, o.Nodes...))
	}
}

// awaitSet waits for a master with n replicas in sync that acknowledges a new send.
func (o *operator) awaitSet(n int) {
	from := o.World.Now()
	o.await(fmt.Sprintf("writes with %d replicas in sync", n), func() bool {
		m := o.BrokerAt(o.One("@master/a"))
		return m != nil && len(m.Status().Set) == n && steps.AcksBetween(o.Run, group, from, o.World.Now()) > 0
	})
}

func (o *operator) awaitHealthy() { o.awaitSet(o.Setup.Replicas) }

func (o *operator) strike(kind sim.FaultKind, lasts time.Duration, nodes ...string) {
	if !o.stuck() {
		o.Strike(kind, lasts, nodes...)
	}
}

// restart stops a node with SIGTERM and waits for its next incarnation.
func (o *operator) restart(node string) {
	down, up := false, false
	o.OnLife(node, sim.Down, func(sim.LifeChange) { down = true })
	o.OnLife(node, sim.Up, func(sim.LifeChange) { up = true })
	o.strike(sim.Stop, 0, node)
	o.await(node+" to stop", func() bool { return down })
	o.strike(sim.Start, 0, node)
	o.await(node+" to restart", func() bool { return up })
}

func (o *operator) controller(node string) *controller.Controller {
	c, _ := o.World.Machine(node).(*controller.Controller)
	return c
}

// leader waits for a leading controller, and returns the one with the highest term.
func (o *operator) leader() string {
	best, highest := harness.ControllerNode(0), uint64(0)
	o.await("a leading controller", func() bool {
		for _, n := range harness.Names(o.Setup.Controllers, harness.ControllerNode) {
			if c := o.controller(n); c != nil {
				if leads, term := c.Leading(); leads && term > highest {
					best, highest = n, term
				}
			}
		}
		return highest > 0
	})
	return best
}

// ask sends one request to a controller, or to a broker at its first address.
func (o *operator) ask(node string, request wire.Frame) wire.Frame {
	port := harness.ControllerPort
	if harness.IsBroker(node) {
		port = harness.BrokerPort
	}
	answer, open := wire.NewFailure(&request.Head, wire.CodeSystemError, "no answer"), true
	if !o.stuck() {
		o.Post.Post(harness.Addr(node, port), request, func(f *wire.Frame) { answer, open = harness.KeepFrame(f), false })
		if end := o.World.Now() + int64(answerLimit); !o.World.RunWhile(end, func() bool { return open }) {
			o.World.Run(end)
		}
	}
	return answer
}

// insist repeats a request until it is answered with the code.
func (o *operator) insist(at func() string, request wire.Frame, code int32) (f wire.Frame) {
	if !o.eventually(func() bool { f = o.ask(at(), request); return f.Head.Code == code }) && !o.stuck() {
		o.Fail("liveness", "step-stuck", "%s is answered with %d, not %d: %s", wire.RequestName(request.Head.Code), f.Head.Code, code, f.Head.Remark)
	}
	return f
}

// do has the leading controller perform an action.
func (o *operator) do(action string, request wire.Frame) wire.Frame {
	o.Operator(action)
	return o.insist(o.leader, request, wire.CodeSuccess)
}

// doLossy performs an action that can lose data, after trying it with half of the consent.
func (o *operator) doLossy(action string, at func() string, request func(wire.Consent) wire.Frame) {
	o.insist(at, request(login), wire.CodeLossNotAccepted)
	for _, half := range []wire.Consent{{AcceptLoss: true, Reason: " "}, {Reason: "drill"}} {
		f := o.ask(at(), request(half))
		o.expect(needsAccept, f.Head.Code != wire.CodeSuccess && f.Head.Remark != "", fmt.Sprintf("%s is done with %+v", action, half))
	}
	o.Operator("accepts the loss of " + action)
	o.insist(at, request(accepted), wire.CodeSuccess)
	o.expectAudit(action, accepted)
}

func (o *operator) expectAudit(action string, k wire.Consent) {
	var log wire.AuditLog
	err := wire.UnmarshalBody(o.insist(o.leader, wire.NewRequest(wire.ReqGetAudit, 0, nil, nil), wire.CodeSuccess).Body, &log)
	o.expect(audited, err == nil && slices.ContainsFunc(log.Records, func(r wire.AuditRecord) bool {
		return r.Action == action && r.User == k.Login+" (unverified)" && r.Reason == k.Reason && (r.Risk != "") == k.AcceptLoss
	}), fmt.Sprintf("no %s in %+v", action, log.Records))
}

func (o *operator) status(node string) (s wire.ControllerStatus) {
	o.await("the status of "+node, func() bool {
		if o.controller(node) == nil {
			return false
		}
		f := o.ask(node, wire.NewRequest(wire.ReqControllerStatus, 0, nil, nil))
		return f.Head.Code == wire.CodeSuccess && wire.UnmarshalBody(f.Body, &s) == nil
	})
	return s
}

// controllerID is "n0" for the node "c1".
func controllerID(node string) string { return fmt.Sprintf("n%d", node[1]-'1') }

func (o *operator) addController(node string) {
	self := o.status(node).Self
	h := wire.ControllerAction{ID: self.ID, Address: self.Address, RaftAddress: self.RaftAddress, Store: self.Store, Consent: login}
	o.do("adds "+node, wire.NewRequest(wire.ReqAddController, 0, h, nil))
	o.await(node+" to vote", func() bool {
		role := o.status(node).Self.Role
		return role == wire.ControllerVoter || role == wire.ControllerLeader
	})
}

func (o *operator) transferLeader(node string) {
	o.await(node+" to lead", func() bool {
		o.do("moves the leadership to "+node, aboutController(wire.ReqTransferLeader, node))
		o.wait(lookPause)
		return o.leader() == node
	})
}

func aboutController(code int32, node string) wire.Frame {
	return wire.NewRequest(code, 0, wire.ControllerAction{ID: controllerID(node), Consent: login}, nil)
}

func (o *operator) aboutReplica(code int32, node string, k wire.Consent) wire.Frame {
	return wire.NewRequest(code, 0, wire.ReplicaAction{BrokerName: group, BrokerID: o.IDOf(node), Consent: k}, nil)
}

// slaves is never empty. Without a slave it fails the run, so that the remaining steps do nothing.
func (o *operator) slaves() []string {
	if slaves := o.Resolve("@slaves/a"); len(slaves) > 0 {
		return slaves
	}
	o.Fail("plan", "stale", "the group has no slave")
	return []string{"a1"}
}

func (o *operator) anySlave() string { return harness.Pick(o.rnd, o.slaves()...) }
