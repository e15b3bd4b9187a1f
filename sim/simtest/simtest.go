package simtest

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// Node is one life of a server or client. The simulator calls it, and the functions that it gave
// to its Env, one at a time. Messages are values of M, and travel as JSON.
// If M has a String method, reports show a message by it.
type Node[M any] interface {
	Receive(from string, m M)
}

// Test describes a system and what it promises. It needs at least one of Invariant, Eventually and Model.
type Test[M any] struct {
	Servers []string // faults strike these
	Clients []string // only partitions and message faults touch these
	// Start makes a node at each boot. After an error the node exits, and is started again.
	// A node that does not run once the faults are over is a finding.
	Start func(env *Env[M]) (Node[M], error)

	// Invariant sees the running nodes by name, after every handler of any node.
	Invariant func(running map[string]Node[M]) error
	// Model must explain the operations that nodes record with Env.Call.
	Model *porcupine.Model

	Faults   []Fault       // the kinds to draw; nil is all but those of ExtraFaults
	Seeds    int           // 100 if 0; SIMTEST_SEEDS=N or A..B overrides it
	Duration time.Duration // simulated time with faults; 10 s if 0
	Timeout  time.Duration // real time after which a run counts as hung; a minute if 0
	Out      string        // folder for plans and timelines; "simtest-out" if ""

	// Eventually must return nil at some step, from 3 s after the faults on.
	Eventually func(running map[string]Node[M]) error
	// Recovery is the simulated time after the faults in which that must happen; 30 s if 0.
	Recovery time.Duration
	// Sometimes names what must happen in at least one seed of a sweep. See Env.Reach.
	Sometimes []string
	// NewWorld is called before each run. Its local variables are the state of that one world:
	// they outlive crashes, and all nodes and checks can share them.
	NewWorld func() World[M]
	// DrawWorld takes the place of NewWorld for a world with random settings.
	DrawWorld func(settings Settings) World[M]

	// Spares are those of Servers that do not start until a node calls Env.Launch.
	Spares []string
	// Tolerates reports whether the system must recover while these servers stay down or cut off.
	// If it is set, half of the seeds end with such an outage, and Eventually must hold without
	// those servers, and again once they are back. It is asked as the faults end, and before a finding.
	// Servers with damaged disks count among the absent ones.
	Tolerates func(absent []string) bool

	// Latency is the network's, without faults. It is 50 to 300 µs if zero, and shrinking leaves it alone.
	Latency Latency

	// ExtraFaults adds kinds that few protocols survive: FailedSync, ChangedByte, BadSector and EmptyDisk.
	// Half of the seeds use them, with the crashes and power losses that they need, whatever Faults says.
	ExtraFaults []Fault
	// ToleratesDamage reports whether the system must survive damage to the disks of all these servers in
	// one run. It is asked before each damage. If it is nil, damage takes one server in a run.
	// A damaged server may refuse to run, so Eventually can find it missing.
	ToleratesDamage func(damaged []string) bool
}

// Latency is the range from which the one-way delay of each message is drawn. Max is at most a second.
type Latency struct{ Min, Max time.Duration }

// World has the functions of one run. Each that is not nil replaces the Test's of the same name.
type World[M any] struct {
	Start      func(env *Env[M]) (Node[M], error)
	Invariant  func(running map[string]Node[M]) error
	Eventually func(running map[string]Node[M]) error
	Tolerates  func(absent []string) bool

	ToleratesDamage func(damaged []string) bool
}

// forOneWorld returns the test with the functions of a new world.
func (t Test[M]) forOneWorld(settings Settings) *Test[M] {
	var w World[M]
	if t.DrawWorld != nil {
		w = t.DrawWorld(settings)
	} else if t.NewWorld != nil {
		w = t.NewWorld()
	}
	if w.Tolerates != nil {
		t.Tolerates = w.Tolerates
	}
	if w.ToleratesDamage != nil {
		t.ToleratesDamage = w.ToleratesDamage
	}
	if w.Start != nil {
		t.Start = w.Start
	}
	if w.Invariant != nil {
		t.Invariant = w.Invariant
	}
	if w.Eventually != nil {
		t.Eventually = w.Eventually
	}
	return &t
}

// Unreached is the error of a sweep in which some of Test.Sometimes never happened.
type Unreached struct {
	Names []string
	Seeds int
}

// Error names what is missing.
func (u *Unreached) Error() string {
	return fmt.Sprintf("none of %d seeds reached %q, so the sweep does not test that: change the load or the faults, or run more seeds", u.Seeds, u.Names)
}

// Failure is the finding of the lowest failing seed.
type Failure struct {
	Seed           uint64
	Finding        string
	Repeat         string // a command
	Plan, Timeline string // files; a run that hangs, dies or is not deterministic has no timeline
	Faults         int    // in the shrunk plan, with single messages and rare branches
	RepeatPlan     string // a command that runs Plan
	ShrinkMore     string // a command that shrinks for longer, if shrinking stopped early
	Choices        int    // the test's own settings and choices in the shrunk plan
	Chain          string // the messages that led to the failing step, one on each line
	Disks          string // the bytes that failed syncs and damage took before the finding, one fault on each line
}

// Error prints the finding and how to go on.
func (f *Failure) Error() string {
	size := fmt.Sprintf("faults: %d", f.Faults)
	if f.Choices > 0 {
		size += fmt.Sprintf(", choices: %d", f.Choices)
	}
	causes := harmsUnderFinding(f.Disks) + underFinding(f.Chain)
	text := fmt.Sprintf("seed %d: %s%s\nagain:    %s\nplan:     %s (%s)", f.Seed, f.Finding, causes, f.Repeat, f.Plan, size)
	if f.RepeatPlan != "" {
		text += "\nreplay:   " + f.RepeatPlan
	}
	if f.Timeline != "" {
		text += "\ntimeline: " + f.Timeline
	}
	if f.ShrinkMore != "" {
		text += "\nshrinking stopped early; for a smaller plan: " + f.ShrinkMore
	}
	return text
}

// Caller is the running test or example, which worker processes run again to reach the Test.
// Each may make one call of Run, Replay or Search.
type Caller interface{ Name() string }

// Example is the name of an example function, as a Caller.
type Example string

// Name returns the function's name.
func (e Example) Name() string { return string(e) }

// Run sweeps the seeds, and fails the test at a finding. A pass prints the number of seeds and of their faults.
func (t Test[M]) Run(tb testing.TB) {
	tb.Helper()
	s, err := t.open(tb)
	if s != nil {
		err = s.start()
	}
	if err != nil {
		tb.Fatal(err)
	}
	if s != nil && s.passed != "" {
		fmt.Println(s.passed) // tb.Log would need -v
	}
}

// Replay runs a saved plan, and fails the test at a finding, or if one of its faults had no effect.
// It then writes a timeline.
func (t Test[M]) Replay(tb testing.TB, planFile string) {
	tb.Helper()
	s, err := t.open(tb)
	if s != nil {
		err = s.replay(planFile)
	}
	if err != nil {
		tb.Fatal(err)
	}
}

// Search sweeps the seeds. It returns nil, a *Failure, an *Unreached, or another error if it could not run.
func (t Test[M]) Search(c Caller) error {
	s, err := t.open(c)
	if s == nil {
		return err
	}
	return s.start()
}

// open completes the test and returns its search. In a worker it serves runs until the process
// ends, or returns nil for another caller's test.
func (t Test[M]) open(c Caller) (*search, error) {
	t.Seeds, t.Duration, t.Timeout = cmp.Or(t.Seeds, 100), cmp.Or(t.Duration, 10*time.Second), cmp.Or(t.Timeout, time.Minute)
	t.Recovery = cmp.Or(t.Recovery, 30*time.Second)
	sample := t.forOneWorld(Settings{})
	if err := sample.check(); err != nil {
		return nil, fmt.Errorf("simtest: %w", err)
	}
	if mine, worker := workerOf(c); worker {
		if mine {
			serve(c, t.answer)
		}
		return nil, nil
	}
	if _, again := callers.LoadOrStore(c, true); again {
		return nil, fmt.Errorf("simtest: %s makes a second call of Run, Replay or Search: give each its own subtest", c.Name())
	}
	s := &search{caller: c.Name(), seeds: t.Seeds, timeout: t.Timeout, out: cmp.Or(t.Out, "simtest-out"),
		sometimes: t.Sometimes, here: t.answer, cast: sample.cast()}
	if test, isTest := c.(*testing.T); isTest {
		s.deadline, _ = test.Deadline()
	}
	return s, nil
}

func (t Test[M]) cast() cast {
	return cast{servers: t.Servers, clients: t.Clients, faults: t.Faults, extra: t.ExtraFaults, duration: t.Duration, tolerant: t.Tolerates != nil}
}

const (
	maxNodes    = 64
	maxDuration = time.Hour
	// maxLatency leaves a dial time for its round trip.
	maxLatency = time.Second
)

var nodeName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,31}$`)

func (t Test[M]) check() error {
	names := slices.Concat(t.Servers, t.Clients)
	switch {
	case t.Start == nil || len(t.Servers) == 0 || len(names) > maxNodes:
		return fmt.Errorf("a test needs Start, at least one of Servers, and at most %d nodes", maxNodes)
	case t.Invariant == nil && t.Model == nil && t.Eventually == nil:
		return errors.New("the test has neither Invariant nor Model nor Eventually, so a pass would show nothing")
	case t.Model != nil && (t.Model.Init == nil || t.Model.Step == nil && t.Model.StepContext == nil):
		return errors.New("the Model needs Init and Step")
	case t.Seeds < 0 || t.Seeds > maxSeeds || t.Timeout < 0 || t.Duration < time.Second || t.Duration > maxDuration:
		return fmt.Errorf("a test has at most %d Seeds, a Duration of 1s to %v and no negative Timeout", maxSeeds, maxDuration)
	case t.Recovery < coolDown || t.Recovery > maxDuration:
		return fmt.Errorf("a test has a Recovery of %v to %v", coolDown, maxDuration)
	case t.Latency.Min < 0 || t.Latency.Max < t.Latency.Min || t.Latency.Max > maxLatency:
		return fmt.Errorf("a test has a Latency with 0 ≤ Min ≤ Max ≤ %v", maxLatency)
	case t.NewWorld != nil && t.DrawWorld != nil:
		return errors.New("the test has both NewWorld and DrawWorld: keep one")
	case t.Tolerates != nil && t.Eventually == nil:
		return errors.New("the test has Tolerates, but no Eventually that says what must work during an outage")
	}
	for _, name := range t.Spares {
		if !slices.Contains(t.Servers, name) {
			return fmt.Errorf("spare %q: list it among Servers too", name)
		}
	}
	for i, name := range names {
		if !nodeName.MatchString(name) || slices.Contains(names[:i], name) {
			return fmt.Errorf("node %q: names are unique, and have up to 32 letters, digits, '-', '_' and '.'", name)
		}
	}
	for _, f := range t.Faults {
		if slices.Contains(extraFaults, f) {
			return fmt.Errorf("fault %q: move it from Faults to ExtraFaults", f)
		}
		if !slices.Contains(allFaults, f) {
			return fmt.Errorf("unknown fault %q: choose from %q", f, allFaults)
		}
	}
	for _, f := range t.ExtraFaults {
		if !slices.Contains(extraFaults, f) {
			return fmt.Errorf("fault %q is not for ExtraFaults: choose from %q, and list the usual kinds in Faults", f, extraFaults)
		}
	}
	return nil
}
