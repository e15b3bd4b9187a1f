package search

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// jugs are two jugs of 3 and 5 litres, which can be filled, emptied and poured into each other.
type jugs [2]int

var capacity = jugs{3, 5}

func pouring(forbidden int) Model[jugs, string] {
	return Model[jugs, string]{
		Starts:      slices.Values([]jugs{{}, {3, 5}}),
		Describe:    func(s string) string { return s },
		Fingerprint: func(j *jugs) Fingerprint { return Fingerprint(j[0]*10 + j[1]) },
		Next: func(from *jugs, emit Emit[jugs, string]) {
			for i, size := range capacity {
				filled, emptied, poured := *from, *from, *from
				litres := min(from[i], capacity[1-i]-from[1-i])
				filled[i], emptied[i] = size, 0
				poured[i], poured[1-i] = from[i]-litres, from[1-i]+litres
				emit(&filled, fmt.Sprint("fill ", size), "")
				emit(&emptied, fmt.Sprint("empty ", size), "")
				emit(&poured, fmt.Sprint("pour ", size), "")
			}
		},
		Check: func(j *jugs) Violation {
			return Attempt(func() { Require(j[1] != forbidden, "%d litres", forbidden) })
		},
	}
}

func TestModel(t *testing.T) {
	if r := pouring(6).Run(100); r.Failed() || r.States != 16 || r.Depth != 7 {
		t.Errorf("all states: %v", r)
	}
	if r := pouring(6).Run(10); r.Complete || !r.Failed() {
		t.Errorf("a search that is cut short: %v", r)
	}
	shortest := []string{"fill 5", "pour 5", "empty 3", "pour 5", "fill 5", "pour 5"}
	if r := pouring(4).Run(100); r.Violation != "4 litres" || !slices.Equal(r.History, shortest) {
		t.Errorf("a violation: %v", r)
	}
}

// lamps has one bit behind each kind of reference, and a step that turns each on.
type lamps struct {
	field   bool
	text    string
	pointer *bool
	slice   []bool
	table   map[string]*bool
	boxed   fmt.Stringer
	self    *lamps
	steps   *int // noise
	// forbidsAll breaks a rule when every lamp is on.
	forbidsAll bool
}

type box struct{ on bool }

func (b *box) String() string { return fmt.Sprint(b.on) }

const lampCount = 6

func newLamps() *lamps {
	l := &lamps{pointer: new(bool), slice: make([]bool, 0, 4), table: map[string]*bool{"other": nil}, boxed: &box{}, steps: new(int)}
	l.self = l
	return l
}

func (l *lamps) Steps() (steps []Step) {
	add := func(name string, on bool, do func()) {
		if !on {
			steps = append(steps, Step{name, func() {
				do()
				*l.steps = *l.steps*7 + len(name)
				Require(!l.forbidsAll || len(l.Steps()) > 0, "all are on")
			}})
		}
	}
	add("field", l.field, func() { l.self.field = true })
	add("text", l.text != "", func() { l.text = "on" })
	add("pointer", *l.pointer, func() { *l.pointer = true })
	add("slice", len(l.slice) > 0, func() { l.slice = append(l.slice, true) })
	add("map", l.table["lamp"] != nil, func() { l.table["lamp"] = new(true) })
	add("interface", l.boxed.(*box).on, func() { l.boxed.(*box).on = true })
	return steps
}

func TestSystem(t *testing.T) {
	skip := Skip{Noise: []string{"search.lamps.steps"}}
	if r := Explore(func() System { return newLamps() }, skip, 1000); r.Failed() || r.States != 1<<lampCount {
		t.Errorf("all states: %v", r)
	}
	if r := Explore(func() System { return newLamps() }, Skip{}, 1000); r.Violation != "" || r.States <= 1<<lampCount {
		t.Errorf("with the noise: %v", r)
	}
	r := Explore(func() System {
		l := newLamps()
		l.forbidsAll = true
		return l
	}, skip, 1000)
	if r.Violation != "all are on" || len(r.History) != lampCount {
		t.Errorf("a violation: %v", r)
	}
}

// hider keeps a counter in a closure, where no image has it.
type hider struct {
	next  func() int
	shown int
}

func (h *hider) Steps() []Step {
	show := Step{"count", func() { h.shown = h.next() }}
	return []Step{show, show}
}

func TestHiddenStateIsNoticed(t *testing.T) {
	r := Explore(func() System {
		count := 0
		return &hider{next: func() int {
			count++
			return count
		}}
	}, Skip{}, 1000)
	if !strings.Contains(string(r.Violation), "not restored") {
		t.Error(r)
	}
}
