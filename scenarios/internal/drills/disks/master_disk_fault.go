package disks

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, masterDiskFault)

var masterDiskFault = &harness.Drill{
	ID: "A10", Name: "master-disk-fault", Brief: "The master's disk fails, fills up or slows down",
	Economy: harness.EarlyFaults | harness.ShortPhases,
	Story:   "The master's disk returns I/O errors, turns read-only, corrupts a record, fails one sync, fills up or slows down. A healthy replica replaces a broken master, which returns as a slave on the repaired or replaced disk. A corrupt record is repaired. A slow master refuses sends in time and does not affect the other group.",
	Needs:   steps.Replicas2,
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Replicas, s.Controllers, s.Throttle = harness.Pick(rnd, 1, 1, 1, 1, 1, 2), 3, 1, 0
		steps.FillSegments(s)
	},
	Broker: steps.SmallTail,
	Begin:  steps.StageDiskFaults,
	Faults: func(c *harness.Cast) []*sim.Fault {
		kind := harness.Pick(c.Rnd, steps.DiskFaults...)
		if c.Setup.Groups > 1 {
			kind = sim.DiskSlow
		}
		return []*sim.Fault{steps.MasterDiskFault(kind, c.Between(time.Second, 2*time.Second), c.Outage(20*time.Second, 22*time.Second), c.Rnd.Chance(1, 2))}
	},
	Chaos: int64(30 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{steps.DiskBroken}},
	Assertions: slices.Concat(steps.DiskFaultAssertions, []harness.Assertion{
		{Name: "a healthy replica takes over", Text: "unless the disk is only slow or a record is repaired, another broker serves before the repair", Check: func(r *harness.Run) string {
			if steps.DiskFaultIs(r, sim.DiskSlow, sim.DiskRot) {
				return harness.Moot
			}
			e, ok := r.Judge.First(event.Serving, func(e event.Event) bool { return e.At > r.Stamp(steps.DiskBroken) && e.Node != r.VictimNode })
			if !ok && steps.MadeRoom(r) {
				return harness.Moot
			}
			if !ok || e.At > r.Stamp(steps.DiskRepaired) {
				return "no other broker served in time"
			}
			return ""
		}},
		{Name: "returns as a slave only", Text: "the old master follows its successor and is not promoted again", Check: func(r *harness.Run) string {
			staysMaster := steps.MadeRoom(r) && r.Failovers(r.Stamp(steps.DiskBroken)) == 0
			if steps.DiskFaultIs(r, sim.DiskSlow, sim.DiskRot) || staysMaster {
				return harness.Moot
			}
			if e, ok := steps.VictimEvent(r, event.PromotionBegun, r.Stamp(steps.DiskBroken)); ok {
				return "it was promoted at " + harness.Instant(e.At)
			}
			if _, ok := steps.VictimEvent(r, event.Following, r.Stamp(steps.DiskBroken)); !ok {
				return "it never followed"
			}
			return ""
		}},
		{Name: "the other group keeps its p99", Text: "its p99 during the fault is at most 1.5 times that before", Check: func(r *harness.Run) string {
			return steps.LatencyKept(r, harness.GroupName(1), r.Stamp(steps.DiskBroken), r.Stamp(steps.DiskRepaired))
		}},
		steps.NoLoss,
	}),
}
