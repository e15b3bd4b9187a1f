package scenarios

import (
	"strings"
	"testing"

	"lockstep/sim"
)

func TestCoverageTable(t *testing.T) {
	steady := Cell{Fault: sim.CrashExit, Role: "master", Phase: "steady"}
	c := Coverage{}
	c.Add(&Report{Coverage: []Cell{steady, {Fault: sim.CrashExit, Role: "master", Phase: "promoting"}}})
	c.Add(&Report{Coverage: []Cell{steady}})
	want := "steady crash master 0 1 0 0 2 2 of these 5 cells reached; never injected: [crash-silent "
	if got := strings.Join(strings.Fields(c.String()), " "); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}
