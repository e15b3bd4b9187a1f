package damage

import (
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/internal/sample"
	"lockstep/node/broker"
	"lockstep/sim"
	"lockstep/storage/vfs/spoil"
)

var (
	seed   = flag.Uint64("seed", 1, "draws the pairs and the timing")
	only   = flag.String("cells", "", "run only the cells whose name matches this expression")
	trace  = flag.Bool("events", false, "log what the nodes report")
	update = flag.Bool("update", false, "run all single faults, and rewrite the manual's tables")
)

// tracer logs a world's events.
type tracer struct {
	sim.Deaf
	t *testing.T
}

func (x tracer) OnEvent(e event.Event)   { x.t.Log(e) }
func (x tracer) OnLife(l sim.LifeChange) { x.t.Log(l) }

// play runs cells that were written for their effect.
func play(t *testing.T, cells ...Cell) []Result {
	t.Helper()
	results := playAll(t, cells)
	for _, r := range results {
		if r.Outcome == NoEffect {
			t.Errorf("%s: the damage has no effect", r.Cell)
		}
	}
	return results
}

// playDrawn runs cells of the whole table, in which some kinds of damage leave some files as they are.
func playDrawn(t *testing.T, cells []Cell) []Result {
	t.Helper()
	results := playAll(t, cells)
	idle := len(slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.Outcome != NoEffect }))
	if *only == "" && 2*idle > len(results) {
		t.Errorf("the damage has no effect in %d of %d cells", idle, len(results))
	}
	return results
}

func playAll(t *testing.T, cells []Cell) (results []Result) {
	t.Helper()
	var observers []sim.Observer
	if *trace {
		observers = append(observers, tracer{t: t})
	}
	wanted, counts := regexp.MustCompile(*only), map[Outcome]int{}
	for _, cell := range cells {
		if !wanted.MatchString(cell.String()) {
			continue
		}
		v := Run(cell, observers...)
		if v.Outcome == Broken {
			t.Errorf("%s (seed %d): %s: %s", cell, cell.Seed, v.Duty, v.Detail)
		}
		counts[v.Outcome]++
		results = append(results, Result{cell, v})
	}
	t.Logf("%d healed, %d refused, %d unnoticed, %d declared, %d broken, %d without effect",
		counts[Healed], counts[Refused], counts[Unnoticed], counts[Declared], counts[Broken], counts[NoEffect])
	return results
}

var allSingles = sync.OnceValues(func() ([]Cell, error) { return singlesAt(sites(), *seed) })

func singles(t *testing.T) []Cell {
	t.Helper()
	cells, err := allSingles()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Clone(cells)
}

// sampled returns the cells for the test's depth, or all if a flag needs them.
func sampled(t *testing.T, cells []Cell) []Cell {
	t.Helper()
	if *update || *only != "" {
		return cells
	}
	return sample.Of(t, 25, cells, Cell.String)
}

func TestSingleFaults(t *testing.T) {
	all := singles(t)
	results := playDrawn(t, sampled(t, all))
	if len(results) == len(all) && *seed == 1 && !t.Failed() {
		checkManual(t, results)
	}
}

func TestPairs(t *testing.T) {
	playDrawn(t, Pairs(singles(t), sample.By(t, 1, 40, 2000), prng.New(*seed)))
}

const manual = "../../../../docs/reference/recovery.md"

var generated = regexp.MustCompile(`(?s)(<!-- generated: (brokers|controllers) -->\n).*?(<!-- end -->)`)

func checkManual(t *testing.T, results []Result) {
	t.Helper()
	old, err := os.ReadFile(manual)
	if err != nil {
		t.Fatal(err)
	}
	text := generated.ReplaceAllStringFunc(string(old), func(block string) string {
		parts := generated.FindStringSubmatch(block)
		return parts[1] + Table(results, parts[2] == "controllers") + parts[3]
	})
	switch {
	case strings.Count(text, "| Damaged |") != 2:
		t.Errorf("%s has no place for the tables", manual)
	case text == string(old):
	case *update:
		if err := os.WriteFile(manual, []byte(text), 0o644); err != nil {
			t.Error(err)
		}
	default:
		t.Errorf("%s is outdated: run this test with -update", manual)
	}
}

// Each of these once lost messages, or needed an operator.
func TestKnownCells(t *testing.T) {
	const topicQueue = "consumequeue/DrillTopic/0/"
	cell := func(mode broker.Mode, nodes int, faults ...Fault) Cell {
		return Cell{Place: Place{Mode: mode, Nodes: nodes}, Faults: faults, Seed: 1}
	}
	moved := func(c Cell) Cell {
		c.Moved, c.Crash = true, true
		return c
	}
	list := Fault{Master, "lockstep/queues", spoil.Flipped}
	for _, r := range play(t,
		cell(broker.ModeController, 1, list, Fault{Master, topicQueue, spoil.Missing}),
		cell(broker.ModeController, 3, list, Fault{Master, topicQueue + "N:first", spoil.Missing}),
		cell(broker.ModeDLedger, 1, list, Fault{Master, topicQueue + "N:last", spoil.Missing}),
		cell(broker.ModeClassic, 2, Fault{Master, "commitlog/N:last", spoil.Zeroed}),
		cell(broker.ModeClassic, 2, Fault{Master, "commitlog/N:last", spoil.Missing}),
		cell(broker.ModeClassic, 2, Fault{Master, spoil.WholeStore, spoil.Older}),
		cell(broker.ModeClassic, 2, Fault{Master, spoil.WholeStore, spoil.Empty}),
		moved(cell(broker.ModeController, 2, Fault{Master, "commitlog/N:first", spoil.Halved}, Fault{Slave, "commitlog/N:middle", spoil.Missing})),
		cell(broker.ModeController, 3, Fault{Slave, "commitlog/N:first", spoil.Missing}),
		Cell{Place: Place{broker.ModeDLedger, 3, true}, Faults: []Fault{{Slave, "lockstep/", spoil.Empty}, {Slave, "commitlog/N:middle", spoil.Unreadable}}, Seed: 7167679203880770766},
		cell(broker.ModeController, 3, Fault{Follower, spoil.WholeStore, spoil.Empty}),
		cell(broker.ModeController, 3, Fault{Follower, spoil.WholeStore, spoil.Older}),
	) {
		if r.Outcome != Healed {
			t.Errorf("%s has not healed: %+v", r.Cell, r.Verdict)
		}
	}
}

// One broker has a new id, and the other is rolled back. A restart must not silence the advice to elect.
func TestBlockedElectionNamesItsRemedy(t *testing.T) {
	cell := Cell{Place: Place{Mode: broker.ModeController, Nodes: 2}, Moved: true,
		Faults: []Fault{{Slave, spoil.WholeStore, spoil.Flipped}, {Master, spoil.WholeStore, spoil.Older}}, Seed: 16677083909123697941}
	if v := Run(cell); v.Outcome != Refused || !slices.Contains(v.Remedies, Elect) {
		t.Errorf("%s: %+v", cell, v)
	}
}
