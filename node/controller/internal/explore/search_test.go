package explore

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"lockstep/internal/ha"
)

// explorer holds what the states of one scope share. Whatever the real code returns is kept in a
// table and named by its index, so a state is a few bytes and no call is made twice.
type explorer struct {
	scope
	logs logTable
	controllers
	masters

	violation string // of the step that is being emitted
	result
}

// result is the outcome of a search.
type result struct {
	states         int
	steps          int // of the longest shortest history
	complete       bool
	ballotsApplied int
	acknowledged   bool
	violation      string
	history        []string
}

func (r result) String() string {
	if r.violation == "" {
		return fmt.Sprintf("%d states, %d steps deep, complete: %v", r.states, r.steps, r.complete)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "after %d states: %s. At first broker 1 is master, and every replica is in its set unless the group is new.\n"+
		"In a log, B1 is the barrier record of epoch 1, and M1 a message of it.\n", r.states, r.violation)
	for i, line := range r.history {
		fmt.Fprintf(&b, "%2d. %s\n", i+1, line)
	}
	return b.String()
}

// step describes a transition. Its arguments are formatted only for a history.
type step struct {
	format  string
	args    [3]int
	answers bool // the master then acknowledges a message
}

func did(format string, args ...int) step {
	s := step{format: format}
	copy(s.args[:], args)
	return s
}

// emitter receives each successor of a state. The world is valid during the call.
type emitter func(*world, step)

// fingerprint stands for a state. With 64 bits, 50 million states collide in one of 15,000 searches.
type fingerprint uint64

// search is breadth-first, so the first violation has a shortest history.
func search(s scope, limit int) result {
	x := &explorer{scope: s}
	seed := maphash.MakeSeed()
	hash := func(w *world) fingerprint { return fingerprint(maphash.Comparable(seed, *w)) }
	first := x.firstWorld()
	parent := map[fingerprint]fingerprint{hash(&first): 0}
	level := []world{first}
	for ; len(level) > 0 && len(parent) < limit; x.steps++ {
		var following []world
		for i := range level {
			from := hash(&level[i])
			x.next(&level[i], func(w *world, last step) {
				to := hash(w)
				if _, seen := parent[to]; !seen {
					parent[to], following = from, append(following, *w)
					x.check(w)
				}
				if x.violation != "" && x.result.violation == "" {
					x.result.violation, x.history = x.violation, []string{x.describe(last)}
				}
			})
			if x.result.violation != "" {
				x.states, x.history = len(parent), append(x.replay(first, from, parent, hash), x.history...)
				return x.result
			}
		}
		level = following
	}
	x.states, x.complete = len(parent), len(level) == 0
	return x.result
}

// replay describes the steps from the first state to another.
func (x *explorer) replay(w world, to fingerprint, parent map[fingerprint]fingerprint, hash func(*world) fingerprint) (lines []string) {
	var path []fingerprint
	for ; to != hash(&w); to = parent[to] {
		path = append(path, to)
	}
	for _, want := range slices.Backward(path) {
		from, found := w, false
		x.next(&from, func(next *world, s step) {
			if !found && hash(next) == want {
				w, found, lines = *next, true, append(lines, x.describe(s))
			}
		})
	}
	return lines
}

// describe fills in a step: {b} is a broker's index, {set} a mask of brokers, {log} a log, {n} a number and {ballot} an outcome.
func (x *explorer) describe(s step) string {
	text := s.format
	for _, arg := range s.args {
		before, rest, found := strings.Cut(text, "{")
		if !found {
			break
		}
		kind, after, _ := strings.Cut(rest, "}")
		value := fmt.Sprint(arg)
		switch kind {
		case "b":
			value = fmt.Sprint("broker ", arg+1)
		case "log":
			value = x.logs.describe(logID(arg))
		case "set":
			value = fmt.Sprint([]ha.BrokerID(mask(arg).ids()))
		case "ballot":
			value = x.describeOutcome(&x.outcomes[arg])
		}
		text = before + value + after
	}
	return text + only(s.answers, "; the master acknowledges the message")
}

// table numbers distinct values.
type table[V any] struct {
	values []V
	index  map[string]int
}

func (t *table[V]) intern(key string, v V) int {
	if i, known := t.index[key]; known {
		return i
	}
	if t.index == nil {
		t.index = map[string]int{}
	}
	t.index[key], t.values = len(t.values), append(t.values, v)
	return len(t.values) - 1
}

// memo remembers the results of a function.
type memo[K comparable, V any] map[K]V

func (m *memo[K, V]) get(key K, compute func() V) V {
	v, known := (*m)[key]
	if !known {
		if *m == nil {
			*m = memo[K, V]{}
		}
		v = compute()
		(*m)[key] = v
	}
	return v
}
