package harness_test

import (
	"regexp"
	"testing"
	"time"

	"lockstep/internal/invariant"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// breaker breaks an invariant inside a broker's step, once the group has replicated for a while.
type breaker struct{ sim.Deaf }

func (breaker) OnDeliver(_ string, _ node.SessionID, f *wire.Frame) {
	invariant.That(f.Replica == nil || f.Replica.Offset < 10_000, "broker %d is not awaited", 2)
}

func TestBrokenInvariantNamesItsLineAndTheHost(t *testing.T) {
	d := &harness.Drill{
		ID: "T", Name: "broken", Chaos: int64(3 * time.Second),
		Pin: func(_ *prng.Source, s *harness.Setup) {
			*s = harness.StandardSetup()
			s.Groups, s.Rate = 1, 20
		},
		Begin: func(r *harness.Run) { r.World.Observe(breaker{}) },
	}
	run, rep, err := harness.Execute(d, 1, harness.RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	host := run.Truth.Node("broker-a", 2)
	want := `^world/invariant at .*: a\d: broker ` + host + ` is not awaited \(scenarios/internal/harness/finding_text_test.go:\d+\)$`
	if !regexp.MustCompile(want).MatchString(rep.Reason) {
		t.Errorf("reason = %q, want a match of %q", rep.Reason, want)
	}
}
