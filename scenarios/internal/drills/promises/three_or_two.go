package promises

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	twoOfThree harness.Variant = "2-of-3"
	allOfTwo   harness.Variant = "all-of-2"
	allOfThree harness.Variant = "all-of-3"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(4*time.Second, slowOneSlave, harness.Drill{
	ID: "B13", Name: "three-or-two", Brief: "What one slow slave does to the latency", Fine: true,
	Economy:  harness.EarlyFaults | harness.ShortPhases,
	Story:    "One slave's acknowledgements take 200 ms longer. It decides the latency of two or three replicas under allAckInSyncStateSet, and not that of 2 of 3.",
	Variants: []harness.Variant{twoOfThree, allOfTwo, allOfThree},
	Begin:    steps.RecordResponses,
	Assertions: []harness.Assertion{
		steps.Assert("the slowest decides under all-ack", "every send waits for the slow slave", waitsForSlowest, allOfTwo, allOfThree),
		steps.Assert("a third replica hides a slow one", "no send waits for the slow slave", waitsForSlowest, twoOfThree),
		steps.Assert("the slow slave stays a member", "the set does not change", steps.Never(event.SetAltered)),
	},
}), func(s *harness.Setup) {
	s.All, s.Count, s.Min = !s.Is(twoOfThree), 2, 2
	if s.Is(allOfTwo) {
		s.Replicas = 2
	}
}))

const slowness = 200 * time.Millisecond

func slowOneSlave(r *harness.Run, lasts time.Duration) {
	r.Inject(&sim.Fault{Kind: sim.Delay, Shape: sim.Away, Sides: [][]string{r.Resolve("@slave/a/0"), r.Resolve("@master/a")}, For: int64(lasts), Arg: int64(slowness)})
}

func waitsForSlowest(r *harness.Run) string {
	var took []int64
	verdict := steps.AllSends(r, time.Second, 4*time.Second, func(x steps.Response) bool {
		took = append(took, x.Took.Milliseconds())
		return x.Code == wire.CodeSuccess && (x.Took >= slowness) == r.Setup.All
	})
	r.Figure("send p99 ms", checker.Percentile(took, 99))
	return verdict
}
