package userconf

import (
	"strings"
	"testing"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/internal/sample"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/workload"
)

// TestProbesFollowEveryKey runs all probes with each value, in a world without faults. TestEveryKey covers the other judges.
func TestProbesFollowEveryKey(t *testing.T) {
	sample.LeaveToCI(t)
	d := *find(t, "R")
	dense := d.Dense
	d.Faults, d.Least = nil, checker.Activity{}
	d.Dense = func(rnd *prng.Source, s *harness.Setup) {
		dense(rnd, s)
		s.Groups, s.Proxies, s.RootUser = 1, 1, true
		s.Workloads = []string{"batches", "consumer-type", "locks", "operator", "registers", "tables"}
		s.UsePending(1)
	}
	file, lines := defaults[*mode], []string{"maxQueueLocks=1", "timerMaxDelaySec=1"}
	if sample.DepthOf(t) == sample.Nightly {
		for _, k := range allKeys(t) {
			lines = append(lines, k.lines(file)...)
		}
	}
	for _, line := range lines {
		t.Run(line, func(t *testing.T) {
			settings := mustConfigure(t, file, line)
			_, rep, err := harness.Execute(&d, 1, harness.RunOptions{Settings: settings})
			if err != nil {
				t.Fatal(err)
			}
			probed := rep.Marks[workload.Probed] > 0 || len(rep.LeftOut) > 0
			stuck := strings.Contains(strings.Join(rep.Findings, "\n"), "never-succeeds")
			if (stuck || !probed) && harness.TakesSends(&d, 1, settings) == nil {
				t.Errorf("%s after %d probes: %s", rep.Verdict, rep.Marks[workload.Probed], rep.Reason)
			}
		})
	}
}
