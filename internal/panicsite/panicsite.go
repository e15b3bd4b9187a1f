// Package panicsite finds the line of this module at which a panic began.
package panicsite

import (
	"runtime"
	"strings"
)

const (
	ownFile = "internal/panicsite/panicsite.go"
	// assertions panic on behalf of their callers.
	assertions = "internal/invariant/"
)

// In reads the output of debug.Stack, taken while a panic was being recovered. It returns a place such as
// "node/broker/broker.go:79", which is the same in every checkout, or "" if the stack shows no panic in this module.
func In(stack string) string {
	first := strings.LastIndex(stack, "\npanic(") // a deferred function may have panicked again
	if first < 0 {
		return ""
	}
	_, self, _, _ := runtime.Caller(0)
	root := strings.TrimSuffix(self, ownFile)
	for line := range strings.Lines(stack[first:]) {
		place, inModule := strings.CutPrefix(line, "\t"+root)
		if inModule && !strings.HasPrefix(place, assertions) {
			return strings.Fields(place)[0]
		}
	}
	return ""
}

// Note is the place in parentheses, for the end of a finding's text, or "".
func Note(stack string) string {
	if place := In(stack); place != "" {
		return " (" + place + ")"
	}
	return ""
}
