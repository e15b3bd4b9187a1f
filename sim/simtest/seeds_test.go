package simtest

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"lockstep/sim"
)

func TestDrawnPlansAreValid(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := cast{servers: []string{"a", "b", "c", "d"}[:rapid.IntRange(1, 4).Draw(t, "servers")], clients: []string{"x", "y"}[:rapid.IntRange(0, 2).Draw(t, "clients")],
			faults: rapid.SliceOf(rapid.SampledFrom(allFaults)).Draw(t, "faults"), duration: 5 * time.Second}
		text := c.draw(rapid.Uint64().Draw(t, "seed")).Format()
		if plan, err := sim.ParsePlan(text); err != nil || plan.Format() != text {
			t.Fatalf("%v in\n%s", err, text)
		}
	})
}

func FuzzParseSeeds(f *testing.F) {
	for _, text := range []string{"7", "1..500", "0", "9..2", "..", "1..99999999999"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		first, last, err := parseSeeds(text)
		if err != nil {
			return
		}
		if a, b, err := parseSeeds(fmt.Sprintf("%d..%d", first, last)); first == 0 || first > last || a != first || b != last || err != nil {
			t.Errorf("%q gives %d..%d", text, first, last)
		}
	})
}

func FuzzParseShrinkLimit(f *testing.F) {
	for _, text := range []string{"", "0", "0s", "500", "5m", "-1", "2h", "99999999999"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		limit, err := parseShrinkLimit(text)
		if err != nil {
			return
		}
		if longer, err := parseShrinkLimit(limit.longer()); err != nil || longer.runs < limit.runs || longer.time < limit.time {
			t.Errorf("%q gives %v, and then %v: %v", text, limit, longer, err)
		}
	})
}
