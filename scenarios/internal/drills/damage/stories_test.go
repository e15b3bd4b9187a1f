package damage

import (
	"slices"
	"testing"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/sim"
	"lockstep/storage/vfs/spoil"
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
	rnd, all := prng.New(*seed), *every == 1 || *only != ""
	play(t, slices.DeleteFunc(Varied(singles(t)), func(Cell) bool { return !all && rnd.Intn(*every) > 0 })...)
}

// Each of these once hid messages, or forked a replica.
func TestKnownCircumstances(t *testing.T) {
	const first = "commitlog/N:first"
	for _, known := range []struct {
		want         Outcome
		mode         broker.Mode
		fault        Fault
		circumstance Circumstance
	}{
		{Healed, broker.ModeController, Fault{Slave, first, spoil.Missing}, Busy},
		{Refused, broker.ModeDLedger, Fault{Master, first, spoil.Missing}, Crowded},
		{Healed, broker.ModeController, Fault{Master, "commitlog/", spoil.Older}, Diverged},
		{Healed, broker.ModeDLedger, Fault{Master, "commitlog/", spoil.Older}, Diverged},
		{Healed, broker.ModeClassic, Fault{Master, spoil.WholeStore, spoil.Missing}, Lagging},
		{Healed, broker.ModeClassic, Fault{Master, first, Exchanged}, ""},
		{Healed, broker.ModeController, Fault{Slave, "commitlog/N:last", Exchanged}, ""},
	} {
		cell := Cell{Place: Place{Mode: known.mode, Nodes: 3}, Faults: []Fault{known.fault}, Circumstance: known.circumstance, Seed: 1}
		for _, r := range play(t, cell) {
			if r.Outcome != known.want {
				t.Errorf("%s: want outcome %d, got %+v", r.Cell, known.want, r.Verdict)
			}
		}
	}
}
