package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"lockstep/checker"
	"lockstep/sim/testbed/report"
)

// A storm is a run whose nodes keep each other so busy that its time hardly advances. A burst that ends is
// no failure, and neither is a heavy load. So the bounds apply only after a run has outlasted its Timeout
// during a storm. The parent then runs the plan again with the bounds, and shrinks it that way.

const (
	// stormChain bounds the messages in a row of which each is sent by the handler of the one before, while
	// none of these handlers ends an operation.
	stormChain = 2000
	// stormSteps bounds the handlers of all nodes in one simulated second, for messages that multiply and timers that spin.
	stormSteps = 20_000
	// stormSample is how many of the last steps before a bound tell what repeats.
	stormSample = 100
	// shownRepeats is how many kinds of those steps a finding lists.
	shownRepeats = 6

	stormFinding = "storm"
	// exitStorming is the code of a worker that was stopped during a storm.
	exitStorming = 75
)

// storming says that this process's run has reached a bound in its present second or the one before.
var storming atomic.Bool

// stormWatch counts the steps of a run.
type stormWatch struct {
	bounded bool
	second  time.Duration
	steps   int     // in that second
	reached bool    // a bound, in that second
	depths  []int32 // by messageID-1, each message's place in its chain
	depth   int32   // that of the message whose handler runs, or 0
	repeats []repeatedStep
}

// repeatedStep is one kind of step in the sample.
type repeatedStep struct {
	kind    stepKind
	example string
	count   int
}

// stepKind tells the steps of a storm apart.
type stepKind struct {
	node, from string
	message    shape
	other      string // the description of a step without a message
}

// sent notes the run's next message.
func (w *stormWatch) sent() { w.depths = append(w.depths, w.depth+1) }

// progressed ends the chain of the handler that runs.
func (w *stormWatch) progressed() { w.depth = 0 }

// countStep comes before each handler, and ends a bounded run at a bound.
func (r *run[M]) countStep(in input) {
	w := &r.storm
	if second := r.now().Truncate(time.Second); second != w.second {
		storming.Store(w.reached && second == w.second+time.Second)
		w.second, w.steps, w.reached = second, 0, false
	}
	w.steps++
	w.depth = 0
	if in.id > 0 {
		w.depth = w.depths[in.id-1]
	}
	left := min(stormChain-int(w.depth), stormSteps-w.steps)
	if w.bounded && left < stormSample {
		w.sample(kindOfStep[M](in), describeInput[M](in))
	}
	if left > 0 || w.reached {
		return
	}
	w.reached = true
	storming.Store(true)
	if w.bounded && len(r.world.Findings()) == 0 {
		r.world.Fail("", stormFinding, w.text())
	}
}

func (w *stormWatch) sample(kind stepKind, text string) {
	i := slices.IndexFunc(w.repeats, func(r repeatedStep) bool { return r.kind == kind })
	if i < 0 {
		i, w.repeats = len(w.repeats), append(w.repeats, repeatedStep{kind: kind, example: text})
	}
	w.repeats[i].count++
}

func (w *stormWatch) text() string {
	var b strings.Builder
	if w.depth >= stormChain {
		fmt.Fprintf(&b, "%d messages in a row have each caused the next", stormChain)
	} else {
		fmt.Fprintf(&b, "the nodes have run %d handlers within a simulated second", stormSteps)
	}
	b.WriteString(", and the run outlasted its Timeout. If that is your load, raise Timeout.\nThese repeated last:")
	slices.SortStableFunc(w.repeats, func(a, b repeatedStep) int { return cmp.Compare(b.count, a.count) })
	for _, r := range w.repeats[:min(len(w.repeats), shownRepeats)] {
		fmt.Fprintf(&b, "\n%6d × %s handles %s", r.count, r.kind.node, r.example)
	}
	return b.String()
}

// laterStorm tells of a storm that has ended a run after its finding. Shrinking for that finding may remove the storm.
func laterStorm(rep *report.Report) string {
	for _, line := range rep.Findings {
		if f, _ := checker.ParseFinding(line); f.Name == stormFinding && line != rep.Reason {
			return "\nThe seed's run ended in a storm: " + f.Text
		}
	}
	return ""
}
