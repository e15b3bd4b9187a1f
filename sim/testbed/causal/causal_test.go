package causal

import (
	"fmt"
	"strings"
	"testing"

	"lockstep/sim/testbed/diagram"
)

func TestChainKeepsTheEventsOfInputsThatItLeavesOut(t *testing.T) {
	last := &Input{To: "c1", Text: "vote", Events: []string{"Elected"}}
	for i := range 2 * maxRows {
		last = &Input{From: "a1", To: "a2", Text: fmt.Sprint("hop ", i), Cause: last}
	}
	last.More, last.Events = "offset=7", []string{"Serving"}
	lines := strings.Split(Format(last.Chain()), "\n")
	if want := maxRows + 3; len(lines) != want {
		t.Fatalf("%d lines, want %d: %q", len(lines), want, lines)
	}
	for i, want := range map[int]string{0: "c1: EVENT Elected", 1: "left out)", 2: "a1 > a2: hop 10", 11: "hop 19 …", 12: "a2: EVENT Serving"} {
		if !strings.HasSuffix(lines[i], want) {
			t.Errorf("line %d is %q, want it to end in %q", i, lines[i], want)
		}
	}
}

func TestChainShowsEachPremiseOnce(t *testing.T) {
	elected := []diagram.Row{EventRow(1, "c1", "Elected")}
	for name, first := range map[string]*Input{
		"among the causes": {To: "c1", Arrived: 1, Events: []string{"Elected"}},
		"elsewhere":        {To: "a1", Arrived: 2},
	} {
		text := Format((&Input{To: "a1", Arrived: 3, Cause: first, Premises: elected}).Chain())
		if n := strings.Count(text, "c1: EVENT Elected\n"); n != 1 {
			t.Errorf("%s: the election stands %d times before the last input of\n%s", name, n, text)
		}
	}
}
