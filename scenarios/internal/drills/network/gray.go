package network

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/node/client"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	pausedMaster    harness.Variant = "paused-master"
	suspendedMaster harness.Variant = "suspended-master"
	muteMaster      harness.Variant = "mute-master"
	slowMaster      harness.Variant = "slow-master"
	pausedSlave     harness.Variant = "paused-slave"
	pausedLeader    harness.Variant = "paused-leader"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(15*time.Second, turnGray, harness.Drill{
	ID: "A17", Name: "gray", Brief: "A node hangs without dying",
	Economy:  harness.Frugal,
	Story:    "A node is neither up nor down: stopped by SIGSTOP, suspended, short of CPU, or taking requests without answering. Clients leave it after one try, and a master that resumes after its replacement is fenced.",
	Variants: []harness.Variant{pausedMaster, suspendedMaster, muteMaster, slowMaster, pausedSlave, pausedLeader},
	Assertions: []harness.Assertion{
		steps.Assert("clients leave after one try", "a send that may go to any group tries the gray master once at most, and succeeds", func(r *harness.Run) string {
			seen := harness.State[detours](r)
			if seen.sends == 0 {
				return harness.Moot
			}
			return seen.complaint
		}, pausedMaster, suspendedMaster, muteMaster),
		steps.Assert("a resumed master is fenced", "it follows its successor and, under a lease, acknowledges nothing more", func(r *harness.Run) string {
			if _, follows := steps.VictimEvent(r, event.Following, r.Stamp(steps.FaultBegan)); !follows || r.Setup.Lease != broker.LeaseRequired {
				return steps.Unless(follows, "it follows nobody")
			}
			return steps.OldEpochAcksAfterServing(r)
		}, pausedMaster, suspendedMaster),
		steps.Assert("a working master stays", "writes go on without an election", func(r *harness.Run) string {
			return cmp.Or(steps.Never(event.Elected)(r), steps.WritableIf(r, true))
		}, slowMaster, pausedSlave, pausedLeader),
		steps.AllRejoin, steps.NoLoss,
	},
}), func(s *harness.Setup) {
	s.Min, s.Count, s.Profile = min(s.Min, 2), min(s.Count, 2), client.ProfileLockstep
	if s.Is(pausedMaster, suspendedMaster, muteMaster) {
		s.Groups = 2
	}
	if s.Is(pausedLeader) {
		s.Controllers = 3
	}
}))

// detours counts the free sends whose first try failed at the gray master.
type detours struct {
	sends     int
	complaint string
}

func turnGray(r *harness.Run, lasts time.Duration) {
	steps.ProbeAvailability(r, lasts)
	master, seen := r.Aim(r.One("@master/a")), harness.State[detours](r)
	gray := func(t client.Try) bool {
		return t.Addr == harness.Addr(master, harness.BrokerPort) && t.End != client.TryDone
	}
	r.Load.OnDone = func(o *client.Outcome, free bool, _ int64) {
		if free && len(o.Tries) > 0 && gray(o.Tries[0]) {
			seen.sends++
			if o.Status != client.Done || slices.ContainsFunc(o.Tries[1:], gray) {
				seen.complaint = fmt.Sprintf("%s ended %v after %+v", o.Key, o.Status, o.Tries)
			}
		}
	}
	switch r.Setup.Variant {
	case pausedMaster:
		r.Strike(sim.Pause, lasts, master)
	case suspendedMaster:
		r.Strike(sim.Suspend, lasts, master)
	case muteMaster:
		r.Inject(&sim.Fault{Kind: sim.Stall, Shape: sim.Away, Sides: [][]string{{master}, r.Resolve("@clients")}, For: int64(lasts)})
	case slowMaster:
		r.Inject(&sim.Fault{Kind: sim.SlowCPU, Nodes: []string{master}, For: int64(lasts), Arg: 2000})
	case pausedSlave:
		r.Strike(sim.Pause, lasts, r.One("@slave/a/0"))
	case pausedLeader:
		r.Strike(sim.Pause, lasts, r.One("@leader"))
	}
}
