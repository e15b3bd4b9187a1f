package damage

import (
	"testing"

	"lockstep/node/broker"
	"lockstep/sim"
)

func TestStories(t *testing.T) {
	for _, s := range Stories {
		t.Run(s.Name, func(t *testing.T) {
			var observers []sim.Observer
			if *trace {
				observers = append(observers, tracer{t: t})
			}
			if wrong := s.Play(*seed, observers...); wrong != "" {
				t.Error(wrong)
			}
		})
	}
}

func TestSingleFaultsInCircumstances(t *testing.T) {
	playDrawn(t, sampled(t, Varied(singles(t))))
}

// Each damaged record of a segment once fetched the rest of that segment again.
func TestSlowCopyIsFetchedOnce(t *testing.T) {
	cell := Cell{Place: Place{Mode: broker.ModeDLedger, Nodes: 3}, Faults: []Fault{{Slave, "commitlog/N:middle", Exchanged}}, Circumstance: Lagging, Seed: 1}
	if v := Run(cell); v.Outcome != Healed {
		t.Errorf("%s: %+v", cell, v)
	}
}

func TestKnownCircumstances(t *testing.T) {
	for _, r := range play(t, known(1)...) {
		damagedLogs := map[Role]bool{}
		for _, f := range r.Faults {
			if f.holdsLog() {
				damagedLogs[f.Role] = true
			}
		}
		want := Healed
		if r.Circumstance == Crowded || len(damagedLogs) == r.Nodes {
			want = Refused
		}
		if r.Outcome != want {
			t.Errorf("%s: want outcome %d, got %+v", r.Cell, want, r.Verdict)
		}
	}
}
