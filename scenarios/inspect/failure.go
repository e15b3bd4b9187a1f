package inspect

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/sim/testbed/diagram"
)

// Failure is the cluster at the moment of a finding.
type Failure struct {
	At time.Duration
	// State is a table of the brokers and controllers, under a title.
	State string
	// Node made the failing step. It is empty if a judge has made the finding between steps.
	Node string
	// Chain lists the inputs and events that led to that step. It may be empty if a timer began the step.
	Chain []diagram.Row
	// Message is the key of the message that the finding is about, if any.
	Message string
}

var messageKey = regexp.MustCompile(`\b(p\d+\.\d+|[a-z]+)-\d+\b`)

// Explain repeats a run, which was made with the options o, to look at the moment of one of its findings.
func Explain(run *harness.Run, o harness.RunOptions, f *checker.Finding) (*Failure, error) {
	var result func() *Failure
	if err := repeat(run, o, func(w *sim.World) { result = Watch(w, run, f) }); err != nil {
		return nil, err
	}
	return result(), nil
}

// Watch is Explain for a caller that repeats the run itself, in w, and asks for the result afterwards.
func Watch(w *sim.World, run *harness.Run, f *checker.Finding) (result func() *Failure) {
	m := momentOf(run, f)
	failure := &Failure{At: m.at, Message: m.message}
	t := newTracer(w)
	t.names = run.HostNames()
	before := map[string]row{} // a panic leaves no machine to ask afterwards
	t.beforeStep = func(name string) {
		if !m.inStep || t.now() != m.at {
			return
		}
		before[name] = t.rowOf(w.Node(name), m.at)
		if failure.Node == "" || hasWord(f.Text, name) {
			failure.Node = name
		}
	}
	t.stops = []stop{{m.at, func(at time.Duration) {
		var rows []row
		for _, n := range w.Nodes() {
			last, stepped := before[n.Name()]
			switch {
			case stepped && !n.Up():
				last.waits = slices.Insert(last.waits, 0, "(as before the step that ended it)")
				rows = append(rows, last)
			case replicates(n) || !n.Up() || n.Paused():
				rows = append(rows, t.rowOf(n, at))
			}
		}
		failure.State = fmt.Sprintf("State at %.3fs, %s:\n%s", at.Seconds(), m.text, t.stateTable(rows))
		failure.Chain = t.chainOf(failure.Node)
		t.terse = true
	}}}
	return func() *Failure {
		t.finish()
		return failure
	}
}
