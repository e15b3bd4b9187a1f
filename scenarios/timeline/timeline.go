// Package timeline explains a simulated run on one HTML page.
//
// The first run tells when the violation happened and which message it concerns. A second,
// identical run then follows that message on every disk and samples that moment closely.
package timeline

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/page"
	"lockstep/internal/program"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

//go:embed timeline.html
var content string

const (
	maxRows = 40              // of a list of events or findings
	closeUp = 3 * time.Second // the most that the second figure shows before the violation, or before its message
)

// view is what the template shows.
type view struct {
	*harness.Report
	Build, Key, Brokers, Story, Plan, Stack string
	FromPlan                                bool
	Violation                               *checker.Finding
	Drawings                                []*figure
	History, Before                         []row
	Listed                                  []string // the first findings
	Objections                              []checker.Objection
}

// row is a line of a table of events.
type row struct {
	At         time.Duration
	Node, Text string
	Bad        bool
}

// Page explains a finished run, which was made with the options o.
func Page(run *harness.Run, rep *harness.Report, o harness.RunOptions) ([]byte, error) {
	v := view{Report: rep, Build: program.Version(), Plan: run.Plan.Format(), Violation: firstViolation(run.Findings),
		Objections: run.Objections(), Listed: rep.Findings[:min(len(rep.Findings), maxRows)]}
	msg := involved(run, v.Violation)
	rec := newRecorder(windows(run, v.Violation, msg), msg)
	d := *run.Drill
	d.Begin = func(r *harness.Run) {
		rec.run = r
		r.World.Observe(rec)
		if run.Drill.Begin != nil {
			run.Drill.Begin(r)
		}
	}
	var trace *sim.Recorder
	o.Observe = func(w *sim.World) { trace = sim.NewRecorder(w) }
	_, again, err := harness.Execute(&d, run.Seed, o)
	if err != nil {
		return nil, err
	}
	if again.Hash != rep.Hash {
		return nil, fmt.Errorf("the run is not deterministic (hash %s, then %s); sweep --twice 1 finds the first difference", rep.Hash, again.Hash)
	}
	for _, w := range rec.windows {
		v.Drawings = append(v.Drawings, draw(rec, w, v.Violation))
	}
	for _, n := range run.Nodes {
		if harness.IsBroker(n) {
			v.Brokers += fmt.Sprintf(" %s=%d", n, run.Truth.ID(n))
		}
	}
	v.Story, v.FromPlan = trace.Story(), o.Plan != nil
	if found := run.World.Findings(); len(found) > 0 {
		v.Stack = found[0].Stack
	}
	var marked []row
	if f := v.Violation; timed(f) {
		marked = []row{{At: time.Duration(f.At), Text: f.Judge + "/" + f.Name, Bad: true}}
		v.Before = append(eventsBefore(trace.Entries(), f.At), marked...)
	}
	if msg != nil {
		v.Key, v.History = msg.key, slices.Concat(msg.rows, marked)
		slices.SortStableFunc(v.History, func(a, b row) int { return cmp.Compare(a.At, b.At) })
	}
	var out bytes.Buffer
	err = page.New(content).Execute(&out, v)
	return out.Bytes(), err
}

// timed reports whether a finding has an instant. Assertions are about the whole run.
func timed(f *checker.Finding) bool { return f != nil && f.At > 0 && f.Judge != "assertion" }

// firstViolation prefers judges that watch the run: the queue judge dates a loss back to the send.
func firstViolation(findings []checker.Finding) *checker.Finding {
	breaches := slices.DeleteFunc(slices.Clone(findings), func(f checker.Finding) bool { return f.Name == "vacuous" || f.Name == "stale" })
	if len(breaches) == 0 {
		return nil
	}
	rank := func(f checker.Finding) int {
		switch {
		case !timed(&f):
			return 2
		case f.Judge == "queue":
			return 1
		}
		return 0
	}
	return new(slices.MinFunc(breaches, func(a, b checker.Finding) int { return cmp.Or(rank(a)-rank(b), cmp.Compare(a.At, b.At)) }))
}

// window is the part of a run that a figure shows.
type window struct {
	title    string
	from, to time.Duration
}

func windows(run *harness.Run, f *checker.Finding, msg *message) []window {
	whole := window{"The whole run", 0, max(time.Duration(run.World.Now()), time.Millisecond)}
	if !timed(f) {
		return []window{whole}
	}
	if struck := run.Judge.Struck; f.Judge == "liveness" && len(struck) > 0 { // reported long after its cause
		last := time.Duration(struck[len(struck)-1].At)
		return []window{whole, {"Around the last fault", max(0, last-closeUp), min(whole.to, last+3*closeUp)}}
	}
	at := time.Duration(f.At)
	from := at - closeUp
	if msg != nil {
		from = min(msg.sent, at)
	}
	for _, s := range slices.Backward(run.Judge.Struck) {
		if began := time.Duration(s.At); began <= from {
			if from-began < closeUp {
				from = began
			}
			break
		}
	}
	margin := max((at-from)/5, 2*time.Millisecond)
	return []window{whole, {"Around the violation", max(0, from-margin), min(whole.to, at+margin)}}
}

// routine events would crowd out the others.
var routine = []event.Kind{event.LeaseGranted, event.LeaseInstalled, event.ClientRetry, event.RouteLearned, event.RouteChanged, event.RequestRefused, event.RoleNotified, event.Rolled}

func eventsBefore(entries []sim.Entry, at int64) (rows []row) {
	for _, e := range entries {
		fault := e.What == "fault"
		if e.At > at || slices.Contains(routine, e.Event.Kind) || fault && len(e.Nodes) == 0 || strings.HasSuffix(e.Text, " booting") {
			continue
		}
		if n := len(rows); n > 0 && rows[n-1].Text == e.Text {
			if !strings.Contains(rows[n-1].Node, e.Node) {
				rows[n-1].Node += " " + e.Node
			}
			continue
		}
		rows = append(rows, row{time.Duration(e.At), e.Node, e.Text, fault})
	}
	return rows[max(0, len(rows)-maxRows):]
}
