package drillfile

import (
	"slices"
	"testing"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim/testbed/report"
)

func TestControllersHaveTheStoreOfTheirFiles(t *testing.T) {
	const head = "topology: {namesrvs: 1}\nload: {rate: 2, queues: 1}\nduration: 8s\n"
	const elect = "  - {crash: master, at: 1s, for: 1s}\n"
	for _, c := range []struct {
		name, text string
		pebble     bool
		changed    bool
	}{
		{"default", "faults:\n  - {disk-full: c3, at: 0s, for: 4s}\n" + elect, true, false},
		{"selected", "settings: {controllerStore: file}\nfaults:\n" + elect, false, false},
		{"needed", "faults:\n  - {disk-rot: c3, at: 0s}\n" + elect, false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			d, err := parse("store.yaml", []byte(head+c.text))
			if err != nil {
				t.Fatal(err)
			}
			r, rep, err := harness.Execute(d, 1, harness.RunOptions{})
			if err != nil {
				t.Fatal(err)
			}
			if rep.Verdict != harness.Pass {
				t.Errorf("verdict = %s: %s", rep.Verdict, rep.Reason)
			}
			if starts := len(harness.PebbleStarts(r, "c3")); (starts > 1) != c.pebble {
				t.Errorf("c3 has opened Pebble %d times; want a restart on Pebble: %v", starts, c.pebble)
			}
			if got := slices.Contains(rep.Changed, report.Change{Key: "controllerStore", From: "pebble", To: "file"}); got != c.changed {
				t.Errorf("changed = %v; want controllerStore among them: %v", rep.Changed, c.changed)
			}
		})
	}
}
