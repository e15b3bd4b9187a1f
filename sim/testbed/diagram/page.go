// Package diagram draws a run's faults, nodes and findings on one HTML page. It needs only a plan,
// a way to run it and its findings, and knows no node code.
//
// # Reading Porcupine's view
//
// The view is under the heading "Porcupine: … is not linearizable". Each row is a client, and each bar is an
// operation from its call to its answer. The bars keep the order of events, but are not to scale.
//
// The marks mean this:
//
//   - Grey line: The longest order of operations that the model accepts.
//   - Grey tick ("Valid LP"): The "linearization point", where an operation takes effect in that order.
//   - Red tick ("Invalid LP"): An operation that could come next in time, but that the model refuses.
//
// To find the failure:
//
//   - Click "jump to first error".
//   - Point at a bar with a red tick. Compare its answer with "Previous state", the model's state at the end of the
//     accepted order.
//   - Follow the grey line back to the operation that made this state. For example, a read that returns 1 after a
//     finished write of 2 is stale, or the write was lost.
//
// The refused operation shows the failure, but an earlier one may have caused it. Look up both in the node lanes.
package diagram

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/checker/rules"
	"lockstep/internal/event"
	"lockstep/internal/page"
	"lockstep/internal/program"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
)

//go:embed timeline.html
var content string

const (
	maxRows = 40              // of a list of events or findings
	closeUp = 3 * time.Second // the most that the second figure shows before the violation, or before its message
)

// View is what the template shows.
type View struct {
	*report.Report
	Build, Key, Story, Plan, Stack string
	Brokers                        bool   // the nodes are a broker cluster
	Leases                         bool   // the figures show some
	Summary                        string // of a program that is no broker cluster
	Title                          string // instead of the drill and its seed
	Traffic                        bool   // the figures show messages and disk operations
	Losses, Steps                  []Row  // what faults took or delayed; the last messages and disk operations
	Chain                          []Row  // the messages and events that led to the violation
	State                          string // of the nodes at the violation, as a table
	FromPlan                       bool
	Violation                      *checker.Finding
	Drawings                       []*Figure
	History, Before                []Row
	Listed                         []string // the first findings
	Objections                     []checker.Objection
}

// ViolationAt is the time of the violation.
func (v View) ViolationAt() time.Duration { return time.Duration(v.Violation.At) }

// Rule is the sentence of the rule that was violated.
func (v View) Rule() string { return rules.Sentence(v.Violation.Judge, v.Violation.Name) }

// Mark is the instant that the figures point at.
type Mark struct {
	At   time.Duration
	Text string
}

// Row is a line of a table of events.
type Row struct {
	At         time.Duration
	Node, Text string
	Bad        bool
	More       string // what a reader may unfold
}

// Subject is a finished run.
type Subject struct {
	Plan     *sim.Plan
	Report   *report.Report
	Findings []checker.Finding
	// Rerun runs the plan again. It calls observe before the world starts, which returns the world's recorder.
	Rerun func(observe func(w *sim.World) *Recorder) (*report.Report, error)

	// The rest adds what only the program knows, and may be left out.
	Windows []Window
	Mark    *Mark                        // for a violation without an instant of its own
	Lanes   func(f *Figure, r *Recorder) // instead of a lane for each node
	Details func(v *View)
}

// Page runs the subject again and draws it.
func Page(s Subject) ([]byte, error) {
	v, err := Draw(s)
	if err != nil {
		return nil, err
	}
	return v.Page()
}

// Page is the view as a page of its own.
func (v *View) Page() ([]byte, error) {
	var out bytes.Buffer
	err := page.New(content).Execute(&out, v)
	return out.Bytes(), err
}

// Template makes a page with another "title" and "body". They may call "legend" with a View, and "figure" with a Figure.
func Template(other string) *template.Template { return template.Must(page.New(content).Parse(other)) }

// Draw runs the subject again, and returns what its page shows.
func Draw(s Subject) (*View, error) {
	var trace *sim.Recorder
	rec := &Recorder{states: map[string][]State{}}
	again, err := s.Rerun(func(w *sim.World) *Recorder {
		trace, rec.world = sim.NewRecorder(w), w
		w.Observe(rec)
		return rec
	})
	if err != nil {
		return nil, err
	}
	if again.Hash != s.Report.Hash {
		return nil, fmt.Errorf("the run is not deterministic (hash %s, then %s); sweep --twice 1 finds the first difference", s.Report.Hash, again.Hash)
	}
	v := View{Report: s.Report, Build: program.Version(), Plan: s.Plan.Format(), Story: trace.Story(), Violation: FirstViolation(s.Findings),
		Listed: s.Report.Findings[:min(len(s.Report.Findings), maxRows)]}
	v.Drawings = s.draw(rec, v.Violation)
	if found := rec.world.Findings(); len(found) > 0 {
		v.Stack = found[0].Stack
	}
	if s.Details != nil {
		s.Details(&v)
	}
	if f := v.Violation; Timed(f) {
		marked := Row{At: time.Duration(f.At), Text: f.Judge + "/" + f.Name, Bad: true}
		entries := slices.Clone(trace.Entries())
		for i, e := range entries {
			if v.Summary != "" && e.Event.Kind == event.Mark { // the program's own words
				entries[i].Text = e.Event.Text
			}
		}
		if v.Before = append(eventsBefore(entries, f.At), marked); v.Key != "" {
			v.History = append(v.History, marked)
		}
	}
	slices.SortStableFunc(v.History, func(a, b Row) int { return cmp.Compare(a.At, b.At) })
	return &v, nil
}

func (s Subject) draw(rec *Recorder, violation *checker.Finding) (figures []*Figure) {
	if s.Windows == nil {
		var faults []time.Duration
		for _, f := range rec.faults {
			faults = append(faults, f.from)
		}
		s.Windows = Windows(rec.Now(), faults, violation, 0)
	}
	if Timed(violation) {
		s.Mark = &Mark{time.Duration(violation.At), "violation"}
	}
	for _, w := range s.Windows {
		f := newFigure(w)
		if s.Mark != nil && s.Mark.At <= w.To {
			f.Violation, f.Alarm = w.X(s.Mark.At), s.Mark.Text
		}
		if f.faults(rec); s.Lanes != nil {
			s.Lanes(f, rec)
		} else {
			f.Nodes(rec, rec.nodes)
		}
		figures = append(figures, f)
	}
	return figures
}

// Timed reports whether a finding has an instant. Assertions are about the whole run.
func Timed(f *checker.Finding) bool { return f != nil && f.At > 0 && f.Judge != "assertion" }

// FirstViolation is the finding that checker.Headline chooses, or nil.
func FirstViolation(findings []checker.Finding) *checker.Finding {
	i := checker.Headline(findings)
	if i < 0 {
		return nil
	}
	return new(findings[i])
}

// Window is the part of a run that a figure shows.
type Window struct {
	Title    string
	From, To time.Duration
}

// Windows are the whole run up to end, and the part from since to its violation. faults are the times at which faults began.
func Windows(end time.Duration, faults []time.Duration, f *checker.Finding, since time.Duration) []Window {
	whole := Window{"The whole run", 0, max(end, time.Millisecond)}
	if !Timed(f) {
		return []Window{whole}
	}
	if f.Judge == "liveness" && len(faults) > 0 { // reported long after its cause
		last := faults[len(faults)-1]
		return []Window{whole, {"Around the last fault", max(0, last-closeUp), min(whole.To, last+3*closeUp)}}
	}
	at := time.Duration(f.At)
	from := at - closeUp
	if since > 0 {
		from = min(since, at)
	}
	for _, began := range slices.Backward(faults) {
		if began <= from {
			if from-began < closeUp {
				from = began
			}
			break
		}
	}
	margin := max((at-from)/5, 2*time.Millisecond)
	return []Window{whole, {"Around the violation", max(0, from-margin), min(whole.To, at+margin)}}
}

// routine events would crowd out the others.
var routine = []event.Kind{event.LeaseGranted, event.LeaseInstalled, event.ClientRetry, event.RouteLearned, event.RouteChanged, event.RequestRefused, event.RoleNotified, event.Rolled}

func eventsBefore(entries []sim.Entry, at int64) (rows []Row) {
	for _, e := range entries {
		fault := e.What == "fault"
		if e.At > at || slices.Contains(routine, e.Event.Kind) || fault && len(e.Nodes) == 0 || strings.HasSuffix(e.Text, " "+sim.Booting.String()) {
			continue
		}
		if n := len(rows); n > 0 && rows[n-1].Text == e.Text {
			if !strings.Contains(rows[n-1].Node, e.Node) {
				rows[n-1].Node += " " + e.Node
			}
			continue
		}
		rows = append(rows, Row{At: time.Duration(e.At), Node: e.Node, Text: e.Text, Bad: fault})
	}
	return rows[max(0, len(rows)-maxRows):]
}
