// Package mutation holds the switches of generated mutants. The product does not import it:
// "drill mutants --generate" writes calls of it into a copy of the source, one for each mutant.
//
// A switch that is off changes nothing, but notes whether its mutant would have decided otherwise.
// If it never would have, the run with that mutant is the same run, and need not be made.
package mutation

import (
	"cmp"
	"fmt"
	"os"
	"slices"
)

// Variable is the environment variable that names the active mutant of a shared build.
const Variable = "LOCKSTEP_MUTANT"

// ID is the index of a mutant in its build.
type ID int

// Switch is the state of one mutant.
type Switch struct {
	On      bool
	Reached bool // its code has run
	Differs bool // it has decided otherwise than the product, or would have
}

var switches []Switch

// Install makes a switch for each name, and turns on the one that Variable names.
func Install(names ...string) {
	switches = make([]Switch, len(names))
	name := os.Getenv(Variable)
	if i := slices.Index(names, name); i >= 0 {
		switches[i].On = true
	} else if name != "" {
		fmt.Fprintf(os.Stderr, "%s=%s: this build has no such mutant; its report lists those that it has\n", Variable, name)
		os.Exit(2)
	}
}

// Reset forgets what was reached, and turns on the given mutants alone.
func Reset(on ...ID) {
	clear(switches)
	for _, id := range on {
		switches[id].On = true
	}
}

// Switches returns the state of each mutant, by ID.
func Switches() []Switch { return slices.Clone(switches) }

// Value returns the product's value, or the mutant's if that is on.
func Value[T comparable](id ID, product, mutant T) T {
	s := &switches[id]
	s.Reached = true
	if product != mutant {
		s.Differs = true
	}
	if s.On {
		return mutant
	}
	return product
}

// Keep reports whether a statement is to run.
func Keep(id ID) bool { return Value(id, true, false) }

// Negate returns the condition, or its opposite if the mutant is on.
func Negate(id ID, condition bool) bool { return Value(id, condition, !condition) }

// Compare is cmp.Compare, but for equal operands the mutant returns tie. That moves a bound by one.
func Compare[T cmp.Ordered](id ID, a, b T, tie int) int {
	order := cmp.Compare(a, b)
	return Value(id, order, cmp.Or(order, tie))
}
