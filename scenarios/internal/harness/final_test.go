package harness_test

import (
	"slices"
	"testing"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// The master loses its disk, and a throttle keeps its successor from ever serving.
func TestStuckGroupIsNotJudgedByAWipedMaster(t *testing.T) {
	d := &harness.Drill{
		ID: "T", Name: "stuck", Chaos: int64(12 * time.Second),
		Pin: func(_ *prng.Source, s *harness.Setup) {
			*s = harness.StandardSetup()
			s.Mode, s.Groups, s.Replicas, s.Rate, s.BodyBytes, s.Throttle = broker.ModeDLedger, 1, 3, 5, 8<<10, 1
		},
		Broker: func(_ *harness.Run, _ sim.Life, o *broker.Options) { o.HAJoinLag, o.HATransferBatchSize = 4<<10, 4<<10 },
		Begin: func(r *harness.Run) {
			r.Stage("lose-two", func(*sim.Fault) {
				r.Strike(sim.CrashExit, 6*time.Second, r.One("@slave/a/0"))
				r.After(5*time.Second, func() { r.Reinstall(r.One("@master/a"), time.Second) })
			})
		},
		Faults: func(c *harness.Cast) []*sim.Fault {
			return []*sim.Fault{harness.Stage("lose-two", c.Between(0, time.Second), 0, 0)}
		},
	}
	r, rep, err := harness.Execute(d, 1, harness.RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	stuck := slices.ContainsFunc(r.Findings, func(f checker.Finding) bool { return f.Name == "not-writable" })
	if !stuck || rep.Lost != 0 || len(r.Judge.AckLog) == 0 {
		t.Errorf("%d of %d messages are lost: %q", rep.Lost, len(r.Judge.AckLog), rep.Findings)
	}
}
