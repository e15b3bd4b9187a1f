// Package reduce shrinks a failing plan to a small one with the same finding, by delta
// debugging over its faults and greedy passes over its nodes, load and times. It knows no node code.
package reduce

import (
	"context"
	"errors"
	"slices"

	"lockstep/checker"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
)

// Oracle runs a plan. An invalid plan gets the verdict Broken; an error ends the search.
type Oracle func(ctx context.Context, plan *sim.Plan) (*report.Report, error)

// Case is a plan and the report of its run.
type Case struct {
	Plan   *sim.Plan
	Report *report.Report
}

// Subject is what a search has to know about the program whose plans it shrinks.
type Subject struct {
	Start       int64    // when faults may begin
	Sizes       []Size   // settings that make the run smaller
	Noise       []string // switches that may be turned off
	PhaseOption string   // the setting that ends the faults, as a time after Start
	Scripted    bool     // its assertions presume the whole plan

	// Optional reports a setting that may be left out. It may be nil.
	Optional func(s sim.Setting) bool
	// Simpler lists faults to try in the place of one, simplest first. It may be nil.
	Simpler func(f sim.Fault) []sim.Fault
	// Thorough adds the passes that change several faults at once. They suit runs of milliseconds.
	Thorough bool
}

// Size is a setting and the values to try, smallest first.
type Size struct {
	Option string
	Values []int
	Rate   bool // of random faults, so that other noise may show the finding at a lower value
}

// Ending says why a search ended.
type Ending string

// The endings.
const (
	Minimal  Ending = "no further reduction keeps the finding"
	CutShort Ending = "stopped early; shrink the plan again to continue"
	Scripted Ending = "not shrunk: this assertion presumes the drill's own cluster and faults"
)

// Result is the smallest case found, and the one that the search began with.
type Result struct {
	Case
	Original Case
	Runs     int
	Ending   Ending
}

// ErrNoFailure says that the plan breaks no promise.
var ErrNoFailure = errors.New("the run finds no violation, so there is nothing to shrink")

type search struct {
	Result
	subject Subject
	run     func(*sim.Plan) (*report.Report, error)
	want    report.Signature
	tried   map[string]bool // by plan text
	err     error
}

// Minimize shrinks a plan until no pass makes progress or ctx ends. Unless ctx ends, the
// same plan always gives the same result.
func Minimize(ctx context.Context, subject Subject, plan *sim.Plan, oracle Oracle) (Result, error) {
	rep, err := oracle(ctx, clone(plan))
	switch {
	case err != nil:
		return Result{}, err
	case !rep.Breach():
		return Result{}, ErrNoFailure
	case rep.Signature() == "world/plan":
		return Result{}, errors.New("the plan is invalid: " + rep.Reason)
	}
	s := &search{subject: subject, Result: Result{Case{plan, rep}, Case{plan, rep}, 1, Minimal}, want: rep.Signature(), tried: map[string]bool{plan.Format(): true}}
	s.run = func(p *sim.Plan) (*report.Report, error) {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return oracle(ctx, clone(p))
	}
	passes := []func(){s.dropFaults, s.dropChoices, s.endSooner, s.shrinkCluster, s.dropNoise, s.dropOptional, s.narrowFaults, s.simplifyFaults, s.shortenFaults, s.closeGaps}
	if judge := s.want.Judge(); judge == "assertion" || judge == "expectation" {
		if subject.Scripted {
			s.Ending = Scripted
			return s.Result, nil
		}
		// A smaller cluster or a shorter run would miss an expectation for reasons of its own.
		passes = []func(){s.dropFaults, s.dropChoices, s.narrowFaults}
	}
	for before := (*sim.Plan)(nil); before != s.Plan; {
		before = s.Plan
		for _, pass := range passes {
			pass()
		}
		for _, pass := range s.lastResorts() {
			if before == s.Plan {
				pass()
			}
		}
	}
	if s.err != nil && ctx.Err() != nil {
		s.Ending, s.err = CutShort, nil
	}
	return s.Result, s.err
}

// try runs an edited copy of the best plan, and keeps it if it fails in the same way.
func (s *search) try(edit func(p *sim.Plan)) bool {
	if s.err != nil {
		return false
	}
	p := clone(s.Plan)
	edit(p)
	text := p.Format()
	if s.tried[text] {
		return false
	}
	s.tried[text] = true
	var rep *report.Report
	if rep, s.err = s.run(p); s.err != nil {
		return false
	}
	s.Runs++
	if rep.Signature() != s.want {
		return false
	}
	// A plan should pass once the bug is fixed. Only a bug that needs no fault is worth a vacuous one.
	faultless := len(p.Faults) == 0 && s.want.Judge() != "assertion"
	if !faultless && flaws(rep) > flaws(s.Report) {
		return false
	}
	s.Case = Case{p, rep}
	return true
}

// flaws counts the findings that are about the plan, not about the product.
func flaws(rep *report.Report) (n int) {
	for _, line := range rep.Findings {
		f, _ := checker.ParseFinding(line)
		stalePlan := f.Judge == "plan" && f.Name == "stale"
		if stalePlan || f.Name == "vacuous" {
			n++
		}
	}
	return n
}

// clone copies a plan. The faults share their lists of nodes, which edits must replace.
func clone(p *sim.Plan) *sim.Plan {
	c := *p
	c.Settings, c.Choices, c.Faults = slices.Clone(p.Settings), slices.Clone(p.Choices), nil
	for _, f := range p.Faults {
		c.Faults = append(c.Faults, new(*f))
	}
	return &c
}
