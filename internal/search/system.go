package search

import (
	"fmt"
	"runtime/debug"
	"slices"

	"lockstep/internal/invariant"
	"lockstep/internal/panicsite"
)

// System is a pointer to live objects: product code, and a model of its surroundings.
// All its state must be reachable from that pointer, and none may hide in a closure.
type System interface {
	// Steps lists what can happen now, always in the same order.
	Steps() []Step
}

// Step is one thing that can happen to a System. Do changes it in place.
type Step struct {
	Name string
	Do   func()
}

// Require ends a step with a violation unless the rule holds.
func Require(holds bool, format string, args ...any) {
	if !holds {
		panic(Violation(fmt.Sprintf(format, args...)))
	}
}

// Attempt calls do, and returns the rule that it has broken. Any panic counts as one.
func Attempt(do func()) (broken Violation) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case Violation:
			broken = p
		case invariant.Violation:
			broken = Violation(p.Error() + panicsite.Note(string(debug.Stack())))
		default:
			broken = Violation(fmt.Sprintf("panic: %v\n%s", p, debug.Stack()))
		}
	}()
	do()
	return ""
}

// auditEvery is the number of states for each one that is also reached without restoring an image.
const auditEvery = 200

// snapshot is a state of a System.
type snapshot struct {
	fingerprint Fingerprint
	image       *image
	history     *choice
}

// choice is the index of a step in its list, behind the choices that led to that list.
type choice struct {
	before *choice
	step   int
}

// Explore searches every state of the system that build returns. It compares states by all their
// memory but what skip names, so no fingerprint is written by hand, and none can forget a field.
func Explore(build func() System, skip Skip, limit int) Result {
	var system System
	if broken := Attempt(func() { system = build() }); broken != "" {
		return Result{Violation: "before the first step: " + broken}
	}
	heap := newHeap(skip)
	first := snapshot{fingerprint: heap.scan(system), image: heap.save()}
	states := 0
	return Model[snapshot, string]{
		Starts:      slices.Values([]snapshot{first}),
		Describe:    func(name string) string { return name },
		Fingerprint: func(s *snapshot) Fingerprint { return s.fingerprint },
		Keep:        func(s *snapshot) snapshot { return snapshot{s.fingerprint, heap.save(), s.history} },
		Next: func(from *snapshot, emit Emit[snapshot, string]) {
			from.image.restore()
			for i, step := range system.Steps() {
				if i > 0 {
					from.image.restore()
				}
				broken := Attempt(step.Do)
				emit(&snapshot{fingerprint: heap.scan(system), history: &choice{from.history, i}}, step.Name, broken)
			}
		},
		Check: func(s *snapshot) Violation {
			states++
			if states%auditEvery != 1 {
				return ""
			}
			return Attempt(func() {
				again := heap.scan(s.history.replay(build))
				Require(again == s.fingerprint, "a new system ends in another state after the same steps: some state is not restored")
			})
		},
	}.Run(limit)
}

func (c *choice) replay(build func() System) System {
	if c == nil {
		return build()
	}
	system := c.before.replay(build)
	system.Steps()[c.step].Do()
	return system
}
