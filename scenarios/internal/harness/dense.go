package harness

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// director is a drill's own fault phase.
type director struct{ play func() }

// Direct replaces the fault phase of fixed length with play, which runs the world itself.
func (r *Run) Direct(play func()) { State[director](r).play = play }

// runFaults runs the fault phase, and reports whether the world found nothing.
func (r *Run) runFaults() bool {
	if play := State[director](r).play; play != nil {
		play()
		return len(r.World.Findings()) == 0
	}
	return r.World.Run(Ready + r.chaos())
}

// runCalm puts some load on the healed cluster, so that "after" is not one message.
func (r *Run) runCalm() bool {
	if r.Setup.Dense {
		return r.AwaitSends(r.Drill.Least.After)
	}
	return r.World.Run(r.World.Now() + int64(10*time.Second))
}

// RecoveryBound is how long a recovery may take under the run's options, in nanoseconds.
// A member whose disk was replaced may never report under its id, so restarted ones wait for it (P25).
// A name server whose host restarts without a word learns the groups one by one, as they next register.
// A classic slave learns its master from it. An operation that a slow disk began outlasts the fault.
func (r *Run) RecoveryBound() int64 {
	bound := r.Setup.RecoveryBound() + r.DiskBacklog(r.Nodes...)
	if r.Setup.Controllers > 0 && slices.ContainsFunc(r.Nodes, r.Judge.Emptied) {
		bound += int64(r.Setup.ControllerOptions(0).RestartedElectionWait)
	}
	namesrvs := r.Resolve("@namesrvs")
	if (r.Setup.Groups > 1 || r.Setup.Mode == broker.ModeClassic) && slices.ContainsFunc(r.Judge.Struck, func(s Struck) bool {
		return (s.Fault.Kind == sim.CrashSilent || s.Fault.Kind == sim.PowerLoss) && slices.ContainsFunc(s.Fault.Nodes, func(n string) bool { return slices.Contains(namesrvs, n) })
	}) {
		bound += int64(r.Setup.BrokerOptions(0, BrokerNode(0, 0)).RegisterNameServerPeriod)
	}
	return bound
}

// Burst makes every producer send one extra message now.
func (r *Run) Burst() {
	r.Load.Burst()
	for i := range r.Setup.Clients {
		r.World.Wake(ProducerNode(i))
	}
}

// AwaitSends runs until n new sends of several producers have succeeded, or the recovery bound has passed. It
// reports whether the world found nothing.
func (r *Run) AwaitSends(n int) bool {
	first, limit := len(r.Load.Ops), r.World.Now()+r.RecoveryBound()
	producers := map[int]bool{}
	for round, done := 0, 0; (done < n || len(producers) < setup.MinClients) && r.World.Now() < limit && !r.AnyDownForGood(); round++ {
		if round*r.Setup.Clients < n {
			r.Burst()
		}
		if !r.World.Run(r.World.Now() + int64(200*time.Millisecond)) {
			return false
		}
		done = 0
		for i := first; i < len(r.Load.Ops); i++ {
			if op := &r.Load.Ops[i]; op.Kind == checker.Send && op.Status == checker.Done {
				done, producers[op.Client] = done+1, true
			}
		}
	}
	return true
}
