package panicsite

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"lockstep/internal/invariant"
)

func stackOf(do func()) (stack string) {
	defer func() {
		_ = recover()
		stack = string(debug.Stack())
	}()
	do()
	return ""
}

func TestPlaceIsTheFirstLineOfTheModule(t *testing.T) {
	var line int
	// noted returns n, and notes the line of its caller.
	noted := func(n int) int {
		_, _, line, _ = runtime.Caller(1)
		return n
	}
	for name, do := range map[string]func(){
		"an invariant":   func() { invariant.That(noted(0) > 0, "broken") },
		"a bad index":    func() { _ = []int{}[noted(1)] },
		"in the library": func() { _ = strings.Repeat("x", noted(-1)) },
		"a second panic": func() {
			defer func() { panic(recover()) }()
			panic(noted(0))
		},
	} {
		got := In(stackOf(do))
		if want := fmt.Sprint("internal/panicsite/panicsite_test.go:", line); got != want {
			t.Errorf("%s: place = %q, want %q", name, got, want)
		}
	}
	if got := Note(stackOf(func() {})); got != "" {
		t.Errorf("without a panic: note = %q, want none", got)
	}
}
