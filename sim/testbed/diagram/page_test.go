package diagram

import (
	"bytes"
	"errors"
	"testing"

	"lockstep/checker"
	"lockstep/internal/page"
	"lockstep/node"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
)

func TestFirstViolationIsTheCause(t *testing.T) {
	got := FirstViolation([]checker.Finding{
		{Judge: "liveness", At: 90}, {Judge: "activity", Name: "vacuous", At: 1}, {Judge: "register"}, {Judge: "queue", Name: "lost", At: 5}, {Judge: "ledger", At: 30},
	})
	if got.Judge != "ledger" {
		t.Errorf("got %v", got)
	}
}

func TestPageNeedsNoBroker(t *testing.T) {
	plan := &sim.Plan{Seed: 1}
	rep := &report.Report{Verdict: report.Fail, Hash: "1"}
	html, err := Page(Subject{Plan: plan, Report: rep, Findings: []checker.Finding{{Judge: "counter", Name: "fell", At: 2e9}},
		Rerun: func(observe func(*sim.World) *Recorder) (*report.Report, error) {
			w := sim.New(sim.DefaultOptions(), plan)
			defer w.Close()
			observe(w)
			w.Add(sim.NodeSpec{Name: "adder", Boot: func(sim.Life) (node.Machine, sim.Doer, error) { return nil, nil, errors.New("no disk") }})
			w.Run(3e9)
			return rep, nil
		}})
	for _, want := range []string{">adder<", "no disk", "counter/fell", "Around the violation"} {
		if err != nil || !bytes.Contains(html, []byte(want)) {
			t.Errorf("the page lacks %q: %v", want, err)
		}
	}
}

func TestOnlyOverlappingSpansGetAnotherRow(t *testing.T) {
	f := &Figure{Window: Window{To: 100}}
	f.Spans("lease", []Span{{From: 0, To: 20}, {From: 20, To: 50}, {From: 40, To: 60}, {From: 70, To: 80}})
	for i, row := range []page.Pixels{0, 0, 1, 0} {
		if got, want := f.Boxes[i].Y, row*LaneHeight; got != want {
			t.Errorf("span %d: y = %d, want %d", i, got, want)
		}
	}
	if want := 2 * LaneHeight; f.Height != want {
		t.Errorf("height = %d, want %d", f.Height, want)
	}
}
