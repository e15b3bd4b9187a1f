package explore

import (
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/internal/search"
)

// explorer holds what the states of one scope share. Whatever the real code returns is kept in a
// table and named by its index, so a state is a few bytes and no call is made twice.
type explorer struct {
	scope
	logs logTable
	controllers
	masters

	violation string // of the step that is being emitted

	// What has happened in some history.
	ballotsApplied int
	acknowledged   bool
}

// legend explains a history.
const legend = "At first broker 1 is master, and every replica is in its set unless the group is new.\n" +
	"In a log, B1 is the barrier record of epoch 1, and M1 a message of it."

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

// run searches the scope, until a violation or until it has limit states.
func (x *explorer) run(limit int) search.Result {
	seed := maphash.MakeSeed()
	return search.Model[world, step]{
		Starts:      slices.Values([]world{x.firstWorld()}),
		Describe:    x.describe,
		Fingerprint: func(w *world) search.Fingerprint { return search.Fingerprint(maphash.Comparable(seed, *w)) },
		Next: func(w *world, emit search.Emit[world, step]) {
			x.next(w, func(next *world, s step) { emit(next, s, x.takeViolation()) })
		},
		Check: func(w *world) search.Violation {
			x.check(w)
			return x.takeViolation()
		},
	}.Run(limit)
}

func (x *explorer) takeViolation() search.Violation {
	v := x.violation
	x.violation = ""
	return search.Violation(v)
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
