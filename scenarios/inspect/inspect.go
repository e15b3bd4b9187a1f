// Package inspect is the debugger of simulated runs: a trace of frames, connections and disk operations,
// the state of the nodes at any time, and the chain of inputs that caused a step.
//
// It relies on exact replay. A first run finds out what only hindsight knows: when the run fails, which
// frames never arrive, and what becomes of each fault. A second, identical run prints each line as it
// happens and keeps none. Sweeps attach nothing of this package.
//
// The chain of causes follows the last input of each step, back to a timer or for ten inputs. It shows the events
// of these steps, and of earlier ones. A step may have had other inputs, which --node shows.
//
// For --break, a time with fewer digits stops at each step that rounds to it. Simulated time stands still in the
// debugger.
//
// # The table of states
//
// The state is each node's own view, as of its last step:
//
//   - id, set: The broker id, which appears only in the fields of frames, and a master's SyncStateSet.
//   - role, epoch, lease: For a controller, epoch is its Raft term. Only a master has a lease.
//   - end, durable, confirm: Where the log ends, and how far it is synced and visible to consumers. For a controller,
//     confirm is the last Raft entry applied.
//   - waits for: Its conditions of readiness that do not hold, and its oldest disk operation, dial and unanswered
//     request, with their ages.
package inspect

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// Query says what to show of a run.
type Query struct {
	// Trace asks for a line for each fault, restart and event.
	Trace bool
	// Traffic adds frames, connections and disk operations to the trace.
	Traffic bool
	// Nodes restricts the trace and the states to these nodes.
	Nodes []string
	// From and To restrict the trace to a time. A To of 0 is the end of the run.
	From, To time.Duration
	// Messages restricts the trace to what concerns one of these words: the key of a message, or any
	// word of a line, such as the name of a frame or of a consumer group.
	Messages []string
	// States are the times at which to print the state of the nodes.
	States []time.Duration
}

func (q *Query) selects(node string) bool { return len(q.Nodes) == 0 || slices.Contains(q.Nodes, node) }

// Concerns reports whether a finding names one of the query's messages, or the query has none.
func (q *Query) Concerns(finding string) bool {
	return len(q.Messages) == 0 || newFollower(q.Messages).inText(finding)
}

// Session answers a query in two runs.
type Session struct {
	query Query
	first *tracer
}

// NewSession returns a session whose Observe must see the first run.
func NewSession(q Query) *Session { return &Session{query: q} }

// Observe attaches the session to the world of the first run.
func (s *Session) Observe(w *sim.World) {
	s.first = newTracer(w)
	s.first.follower = newFollower(s.query.Messages)
	s.first.terse = len(s.query.Messages) == 0
}

// Print repeats the first run, which was made with the options o, and prints what the query asks for.
func (s *Session) Print(out io.Writer, run *harness.Run, o harness.RunOptions) error {
	for _, name := range s.query.Nodes {
		if !slices.Contains(run.Nodes, name) {
			return fmt.Errorf("this run has no node %q; it has %s", name, strings.Join(run.Nodes, " "))
		}
	}
	p := &printer{Query: s.query, out: out, names: run.HostNames(), hindsight: s.first, findings: timedFindings(run.Findings)}
	for _, f := range s.first.world.Faults() { // the second run reuses the faults of a plan
		p.remarks = append(p.remarks, s.first.world.Outcomes().Remark(f))
	}
	var t *tracer
	err := repeat(run, o, func(w *sim.World) {
		t = newTracer(w)
		t.printer, t.follower = p, newFollower(s.query.Messages)
		t.names = p.names
		for _, at := range slices.Sorted(slices.Values(s.query.States)) {
			t.stops = append(t.stops, stop{at, func(at time.Duration) { p.write(t.detailedState(at, &s.query)) }})
		}
	})
	if err != nil {
		return err
	}
	t.finish()
	p.finish(t.now())
	return p.err
}

// repeat makes a run again, and checks that observing it has not changed it.
func repeat(run *harness.Run, o harness.RunOptions, observe func(*sim.World)) error {
	o.Observe = observe
	again, _, err := harness.Execute(run.Drill, run.Seed, o)
	if err != nil {
		return err
	}
	if was, is := run.World.Hash(), again.World.Hash(); was != is {
		return fmt.Errorf("the run is not deterministic (hash %016x, then %016x); sweep --twice 1 finds the first difference", was, is)
	}
	return nil
}
