package cluster

import (
	"cmp"
	"slices"
	"strings"

	"lockstep/internal/event"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
	"lockstep/sim/testbed/script"
)

// accountable is a World that knows the outcomes of its faults, as the simulator and live worlds do.
type accountable interface {
	Faults() []*sim.Fault
	Outcomes() *sim.Outcomes
}

// FaultLog says what became of each fault of a run. The world knows that of the faults which it was
// given. The log adds what happens before: roles are resolved, events awaited, and steps left out.
type FaultLog struct {
	// Required makes the run stale unless every entry of its plan is applied in full.
	Required bool

	cluster *Cluster
	plan    *sim.Plan
	entries map[*sim.Fault]*Entry
	skipped []report.FaultOutcome
}

// Entry is what the log knows of an entry of the plan that names roles or waits for an event.
type Entry struct {
	// Line is the entry's place in a drill file, and Written its kind and targets there.
	Line    int
	Written string
	// Open lists the roles for which the file leaves open which node is meant, such as "follower".
	Open []string

	waiting sim.Outcome // for as long as it has not been cast
	casting *casting
}

// Await says why the entry has not begun, in case it never does.
func (e *Entry) Await(fault, reason, remedy string) {
	e.Written = cmp.Or(e.Written, fault)
	e.waiting = sim.Outcome{Result: sim.NeverDue, Reason: reason, Remedy: remedy}
}

func newFaultLog(c *Cluster, plan *sim.Plan) *FaultLog {
	return &FaultLog{cluster: c, plan: plan, entries: map[*sim.Fault]*Entry{}}
}

// Entry returns the log's part of an entry of the plan.
func (l *FaultLog) Entry(f *sim.Fault) *Entry {
	if l.entries[f] == nil {
		l.entries[f] = &Entry{}
	}
	return l.entries[f]
}

// Step is called before a step of a random world, and done after it. A step that has injected nothing is
// logged, if the world gives a reason for leaving it out, or if the step is a plain fault.
func (l *FaultLog) Step(name string) (done func(plain bool, leftOut string)) {
	w, ok := l.cluster.World.(accountable)
	if !ok {
		return func(bool, string) {}
	}
	faults := len(w.Faults())
	return func(plain bool, leftOut string) {
		skip := report.FaultOutcome{Fault: name, At: report.Seconds(l.cluster.World.Now()), Outcome: sim.NoEffect}
		switch {
		case len(w.Faults()) > faults:
			return
		case leftOut != "":
			skip.Reason = "the world left it out: " + leftOut
		case plain:
			skip.Reason = "it had no target at that time"
		default:
			return
		}
		l.skipped = append(l.skipped, skip)
	}
}

// OutcomeOf is the outcome of an entry of the plan or of an injected fault, if the run ends now.
func (l *FaultLog) OutcomeOf(f *sim.Fault) report.FaultOutcome {
	w, ok := l.cluster.World.(accountable)
	e := cmp.Or(l.entries[f], &Entry{})
	out := report.FaultOutcome{Fault: f.Name() + " " + f.Target(), Line: e.Line}
	if f.Kind == sim.Action {
		out.Fault = cmp.Or(e.Written, strings.TrimPrefix(f.Text, script.ActPrefix))
	}
	outcome := sim.Outcome{Result: sim.Applied}
	switch {
	case e.casting == nil && e.waiting.Result != "":
		outcome = e.waiting
	case !ok: // such a world tells only of entries that never fired, through Stale
	case e.casting != nil:
		outcome, out.At = e.casting.outcome(w.Outcomes()), report.Seconds(e.casting.fault.When.At)
		if nodes := e.casting.fault.Target(); !strings.HasSuffix(out.Fault, " "+nodes) {
			out.Nodes = nodes
		}
	default:
		outcome, out.At = w.Outcomes().Of(f), report.Seconds(f.Fired)
	}
	if struck := struckBy(f, e); outcome == (sim.Outcome{Result: sim.Applied}) && struck.Kind == sim.DiskFull && !l.ranOutOfRoom(struck) {
		outcome.Reason = "no write ran out of room, because the segments were allocated before"
	}
	out.Outcome, out.Reason = outcome.Result, outcome.Reason
	if e.Line > 0 && !out.Applied() {
		out.Remedy = outcome.Remedy
	}
	return out
}

// struckBy is the fault that an entry has become.
func struckBy(f *sim.Fault, e *Entry) *sim.Fault {
	if e.casting != nil {
		return e.casting.fault
	}
	return f
}

// ranOutOfRoom reports whether a full disk has held up a node's log: a broker refused sends, or a store failed.
func (l *FaultLog) ranOutOfRoom(f *sim.Fault) bool {
	return slices.ContainsFunc(l.cluster.Judge.Events, func(e event.Event) bool {
		during := e.At >= f.Fired && (f.For == 0 || e.At <= f.Fired+f.For)
		return (e.Kind == event.DiskFull || e.Kind == event.DiskFailed) && during && slices.Contains(f.Nodes, e.Node)
	})
}

// Report lists the entries of the plan, the faults that scripts have injected, and the steps that were left out.
func (l *FaultLog) Report() (all []report.FaultOutcome) {
	w, ok := l.cluster.World.(accountable)
	if !ok {
		return nil
	}
	listed := map[*sim.Fault]bool{}
	for _, f := range w.Faults() {
		e := l.entries[f]
		if e != nil && e.casting != nil {
			listed[e.casting.fault] = true
		}
		isScript := f.Kind == sim.Action && e == nil && f.Fired > 0
		if !isScript && !listed[f] {
			all = append(all, l.OutcomeOf(f))
		}
	}
	return append(all, l.skipped...)
}

// Judge makes a finding of each entry that was required and not applied in full.
func (l *FaultLog) Judge() {
	if !l.Required {
		return
	}
	for _, f := range l.plan.Faults {
		if o := l.OutcomeOf(f); !o.Applied() {
			l.cluster.Fail("plan", "stale", "%s", strings.TrimSuffix(o.String()+"; "+o.Remedy, "; "))
		}
	}
}
