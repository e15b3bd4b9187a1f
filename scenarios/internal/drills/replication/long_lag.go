package replication

import (
	"cmp"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, longLag)

const onlyLaggard = "only the laggard is up"

// pacedFor is the last part of a lag, in which a master that refuses the excess must acknowledge something.
const pacedFor = 5 * time.Second

var longLag = &harness.Drill{
	ID: "A12", Name: "long-lag", Brief: "A slave falls far behind",
	Economy: harness.Frugal,
	Story:   "A slave stays alive but falls behind on a slow disk, a narrow link or repeated pauses, with or without huge messages and a replication throttle. It leaves the SyncStateSet and is not elected. Then it catches up without slowing producers, or rebuilds if retention has passed it.",
	Needs:   steps.Replicas2,
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Replicas, s.Controllers = 1, 3, 1
		s.HeartbeatTimeout, s.ScanInterval, s.LeaseDuration = 7*time.Second, time.Second, 7*time.Second
		steps.PinLag(rnd, s)
	},
	Broker: func(r *harness.Run, l sim.Life, o *broker.Options) {
		// A frame keeps the arrival time that it got on the narrow link, so large ones would outlast the run.
		o.HATransferBatchSize = min(o.HATransferBatchSize, 4<<10)
		steps.PromptRetention(r, l, o)
	},
	Begin: func(r *harness.Run) {
		steps.StageLag(r)
		steps.CountRefusals(r)
		r.Stage("lose-the-others", func(f *sim.Fault) {
			r.Note(onlyLaggard)
			r.Strike(sim.CrashExit, time.Duration(f.For), steps.Others(r.Resolve("@brokers/a"), r.VictimNode)...)
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		longer := max(0, c.Setup.NotCatchup+c.Setup.CheckSet-4*time.Second)
		faults := []*sim.Fault{steps.SlaveLag(c.Rnd, c.Between(0, time.Second), 22*time.Second+longer)}
		if c.Rnd.Chance(1, 3) {
			faults = append(faults, harness.Stage("lose-the-others", harness.At(17*time.Second+longer), 10*time.Second, 0))
		}
		return faults
	},
	Chaos: int64(48 * time.Second), // also outlasts the faults under the default timers
	Waits: steps.LagDrains,
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{steps.LagBegan}},
	Rare:  []string{steps.LagPassed},
	Assertions: slices.Concat([]harness.Assertion{
		{Name: "leaves the set", Text: "a SyncStateSet without the slave is committed while it lags, unless sends need it and go on at its link's pace", Check: leavesTheSet},
		{Name: "alive is not eligible", Text: "the laggard is not elected, even as the only broker that is up", Check: func(r *harness.Run) string {
			if r.Stamp(onlyLaggard) == 0 || r.Setup.Unclean || r.Setup.Min >= r.Setup.Replicas {
				return harness.Moot
			}
			if rejoinedBefore(r.Judge.Events, r.Victim, r.Stamp(onlyLaggard)) {
				return harness.Moot // even a slow disk can catch up, with one large write
			}
			return steps.ElectedWithout(r, harness.GroupName(0), r.Victim, r.Stamp(onlyLaggard))
		}},
		{Name: "rejoins the set", Text: "the slave is back in the set at the end", Check: func(r *harness.Run) string {
			return steps.Unless(r.Truth.Refresh(harness.GroupName(0)).Set.Has(r.Victim), "the last set does not name it")
		}},
		steps.NoLoss,
	}, steps.LagAssertions),
}

func leavesTheSet(r *harness.Run) string {
	ended := r.Stamp(steps.LagEnded)
	if e, ok := steps.Shrunk(r); ok && !e.Set.Has(r.Victim) && e.At <= ended {
		return ""
	}
	if !steps.LagSetsThePace(r) {
		return "it stayed in the set"
	}
	if steps.CountRefusals(r).Count == 0 {
		return "it stayed in the set, and the master refused no send"
	}
	ended = cmp.Or(r.Stamp(onlyLaggard), ended)
	acks := steps.AcksBetween(r, harness.GroupName(0), ended-int64(pacedFor), ended)
	return steps.Unless(acks > 0, "it stayed in the set, and sends stopped")
}

// rejoinedBefore reports that a broker has left the set, and that the last set before an instant names it again.
func rejoinedBefore(events []event.Event, id ha.BrokerID, at int64) bool {
	var joined, left, member bool
	for i := range events {
		if e := &events[i]; e.Kind == event.SetAltered && e.At < at {
			member = e.Set.Has(id)
			joined, left = joined || member, left || joined && !member
		}
	}
	return left && member
}
