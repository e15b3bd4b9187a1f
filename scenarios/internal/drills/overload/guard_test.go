package overload

import (
	"os"
	"testing"
	"time"

	"lockstep/internal/sample"
	"lockstep/internal/simheap"
	"lockstep/scenarios/internal/harness"
)

func TestMain(m *testing.M) {
	simheap.Tune()
	os.Exit(m.Run())
}

func TestGuard(t *testing.T) {
	seeds := []uint64{18, 10, 23, 42, 47, 61, 72, 81, 92} // 0.9.0 fails each
	for _, seed := range seeds[:sample.By(t, 1, len(seeds), len(seeds))] {
		r, rep, err := harness.Execute(guard, seed, harness.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if rep.Verdict != harness.Pass {
			t.Errorf("%v: %s\nagain: %s [--set %s=false]", harness.State[trial](r), rep.Reason, rep.Repeat("go run ./cmd/drill"), refuseKey)
		}
		if made := rep.Checks["overload/five-points"].Made; made != 1 {
			t.Errorf("seed %d: the bound was checked %d times, want once", seed, made)
		}
	}
}

func TestRuleOfTheGuard(t *testing.T) {
	const late = harmlessLatency + time.Millisecond
	for _, c := range []struct {
		name            string
		off, on         tally
		miss, violation bool
	}{
		{"only slower", tally{1000, 0, harmlessLatency}, tally{1000, 0, late}, false, false},
		{"one failure too many", tally{1000, 0, harmlessLatency}, tally{1000, 1, 0}, false, true},
		{"five points above late answers", tally{1000, 0, late}, tally{1000, 50, 0}, false, false},
		{"more above late answers", tally{1000, 0, late}, tally{1000, 51, 0}, true, false},
		{"five points above failures", tally{1000, 100, 0}, tally{2000, 300, 0}, false, false},
		{"more above failures", tally{1000, 100, 0}, tally{2000, 301, 0}, true, false},
		{"a quarter as many succeed", tally{1000, 200, 0}, tally{1000, 800, 0}, true, false},
		{"fewer succeed", tally{1000, 200, 0}, tally{1000, 801, 0}, true, true},
	} {
		both := comparison{on: c.on, off: c.off}
		if got := both.miss(); (got != "") != c.miss {
			t.Errorf("%s: miss = %q, want one: %t", c.name, got, c.miss)
		}
		if got := both.violation(); (got != "") != c.violation {
			t.Errorf("%s: violation = %q, want one: %t", c.name, got, c.violation)
		}
	}
}

// The manual says that --set replays the half that the guard compares with.
func TestSecondHalfIsReplayedByItsSetting(t *testing.T) {
	sample.LeaveToCI(t)
	const seed = 3
	r, _, err := harness.Execute(guard, seed, harness.RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	alone, rep, err := harness.Execute(guard, seed, harness.RunOptions{Settings: []harness.Option{{Name: refuseKey, Value: "false"}}})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := tallyOf(alone), harness.State[comparison](r).off; got != want {
		t.Errorf("alone: %v, want %v", got, want)
	}
	if rep.Marks[switched] == 0 {
		t.Error("the switch of this seed did not move the master")
	}
}
