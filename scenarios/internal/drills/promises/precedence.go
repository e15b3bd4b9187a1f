package promises

import (
	"cmp"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	floorOne harness.Variant = "floor-1"
	floorTwo harness.Variant = "floor-2"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(14*time.Second, cutSlavesInTurn, harness.Drill{
	ID: "B4", Name: "precedence", Brief: "Which setting decides who must acknowledge",
	Economy:  harness.Frugal,
	Story:    "Under allAckInSyncStateSet and any inSyncReplicas, one slave is cut off and then the other. The set decides who must acknowledge, and minInSyncReplicas whether a set of one may.",
	Variants: []harness.Variant{floorOne, floorTwo},
	Pin:      func(rnd *prng.Source, s *harness.Setup) { s.Count = harness.Pick(rnd, 1, 2, 3) },
	Waits:    func(s *harness.Setup) time.Duration { return 2 * steps.SlowerDrop(s) },
	Begin:    steps.RecordResponses,
	Assertions: []harness.Assertion{
		steps.Assert("all-ack overrides the count", "two copies are too few in a set of three, and enough in a set of two", func(r *harness.Run) string {
			return cmp.Or(steps.Unless(steps.AcksIn(r, 500*time.Millisecond, r.Setup.DropsAfter()*2/3) == 0, "a send succeeded without a member"),
				steps.AllSends(r, droppedBy(r), secondCut(r), func(x steps.Response) bool { return strings.HasPrefix(x.Proves, checker.ClaimReplicated) }))
		}),
		steps.Assert("the floor applies at acknowledgement", "sends that wait while the set falls below the floor do not succeed", func(r *harness.Run) string {
			return steps.AllSends(r, secondCut(r)+500*time.Millisecond, 2*secondCut(r), func(x steps.Response) bool { return x.Code != wire.CodeSuccess })
		}, floorTwo),
		steps.Assert("the floor applies at admission", "later sends are refused", func(r *harness.Run) string {
			return steps.AllSends(r, secondCut(r)+droppedBy(r), 2*secondCut(r), steps.BelowFloor)
		}, floorTwo),
		steps.Assert("a set of one says local", "its SEND_OK claims the master's copy only", func(r *harness.Run) string {
			return steps.AllSends(r, secondCut(r)+droppedBy(r), 2*secondCut(r), func(x steps.Response) bool { return x.Proves == checker.ClaimLocal })
		}, floorOne),
		steps.NoLoss,
	},
}), func(s *harness.Setup) {
	s.All, s.Min = true, 2
	if s.Is(floorOne) {
		s.Min = 1
	}
}))

// droppedBy is when a slave has left the set, counted from its cut.
func droppedBy(r *harness.Run) time.Duration { return dropped + steps.SlowerDrop(&r.Setup) }

func secondCut(r *harness.Run) time.Duration { return droppedBy(r) + 2*time.Second }

func cutSlavesInTurn(r *harness.Run, lasts time.Duration) {
	master, first, second := r.Resolve("@master/a"), r.Resolve("@slave/a/0"), r.Resolve("@slave/a/1")
	r.Sever(sim.Cut, lasts, master, first)
	steps.KeepMaster(r, lasts, first, second)
	r.After(secondCut(r), func() { r.Sever(sim.Cut, lasts-secondCut(r), master, second) })
}
