package drillfile

import (
	"strings"
	"testing"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// The slave that is cut off has left the set, and so changed its position, before the second fault.
const afterACut = "settings: {haMaxTimeSlaveNotCatchup: 2000, checkSyncStateSetPeriod: 500}\nload: {rate: 4}\nduration: 8s\nfaults:\n"

func hitsOneNodeTwice(rep *harness.Report) bool {
	first, _, _ := strings.Cut(rep.Faults[0].Nodes, "|")
	return first == rep.Faults[1].Nodes
}

func TestNumberedTargetsKeepTheirNodes(t *testing.T) {
	for faults, same := range map[string]bool{
		"[{cut: slave/0}, {pause: slave/1, at: 6s, for: 1s}]":                           false,
		"[{cut: slave}, {pause: slave/1, at: 6s, for: 1s}]":                             false,
		"[{cut: slave/0}, {pause: slave/0, at: 6s, for: 1s}]":                           true,
		"[{cut: slave}, {pause: slave, at: 6s, for: 1s}]":                               false,
		"[{cut: slave/0}, {pause: slave/1, on: SetAltered, for: 1s}]":                   false,
		"[{cut: follower/1}, {pause: follower/0, at: 6s, for: 1s}]":                     false,
		"[{pause: slave/0, for: 1ms}, {pause: slave/0, at: 6s, for: 1s}, {cut: slave}]": true,
	} {
		_, rep := runText(t, afterACut+"  "+faults)
		if got := hitsOneNodeTwice(rep); got != same {
			t.Errorf("%s: the faults hit %s and %s", faults, rep.Faults[0].Nodes, rep.Faults[1].Nodes)
		}
	}
}

func TestReleasedPlanNumbersByPosition(t *testing.T) {
	r, _ := runText(t, afterACut+"  [{cut: slave/0}, {pause: slave/1, at: 6s, for: 1s}]")
	saved := r.Plan.Format()
	for text, same := range map[string]bool{saved: false, strings.Replace(saved, "option numbersKeepNodes true\n", "", 1): true} {
		plan, err := sim.ParsePlan(text)
		if err != nil {
			t.Fatal(err)
		}
		_, rep, err := harness.Execute(r.Drill, r.Seed, harness.RunOptions{Plan: plan})
		if err != nil {
			t.Fatal(err)
		}
		if got := hitsOneNodeTwice(rep); got != same {
			t.Errorf("one node is hit twice: %v, want %v, with\n%s", got, same, text)
		}
	}
}
