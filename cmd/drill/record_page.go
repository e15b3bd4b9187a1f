package main

import (
	"context"
	_ "embed"
	"fmt"
	"io"
	"slices"

	"lockstep/internal/program"
	"lockstep/scenarios"
	"lockstep/scenarios/timeline"
	"lockstep/sim/testbed/diagram"
)

//go:embed record_page.html
var recordPageTemplate string

// recordPage is what that template shows.
type recordPage struct {
	OfExercises                       bool
	Heading, Cluster, Version, Legend string
	Checked, Departures               string
	Assumed                           string
	Advice                            []string
	Runs, Failed                      int
	Records                           []drawnRecord
}

type drawnRecord struct {
	Record   *record
	Command  string
	Timeline *diagram.View // nil for a run without a cluster, or a broken one
}

// writePage writes nothing after an interrupt, because a page of some runs could be taken for a pass.
func (s *series) writePage(ctx context.Context, path string, t *table) error {
	defer patience(t.errw, "drawing the timelines", progressEvery)()
	page := recordPage{
		OfExercises: s.ofExercises, Heading: s.heading(), Cluster: s.cluster, Version: program.Version(), Legend: overviewLegend,
		Checked: t.checkedInAll(), Departures: t.departures.text(t.runs()), Runs: t.runs(), Failed: len(t.failed),
		Assumed: s.assumed, Advice: slices.Sorted(slices.Values(t.advice)),
	}
	for _, r := range s.records {
		if ctx.Err() != nil {
			break
		}
		view, err := s.draw(r)
		if err != nil {
			return fmt.Errorf("--html: %s: %w", r.Drill.ID, err)
		}
		page.Records = append(page.Records, drawnRecord{r, s.command("drill", r.Drill), view})
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	return saveReport(path, func(w io.Writer) error { return diagram.Template(recordPageTemplate).Execute(w, page) })
}

// draw repeats a worker's run in this process.
func (s *series) draw(r *record) (*diagram.View, error) {
	if r.Report == nil || r.Report.Narrative == nil || r.Report.Verdict == scenarios.Broken {
		return nil, nil
	}
	o := scenarios.RunOptions{Settings: s.settings}
	run, _, err := scenarios.Execute(r.Drill, s.seed, o)
	if err != nil {
		return nil, err
	}
	view, err := timeline.View(run, r.Report, o)
	if err != nil {
		return nil, err
	}
	view.Plan = planOfRun(run)
	return view, nil
}
