package scenarios

import (
	"fmt"
	"strings"

	"lockstep/checker"
)

// Excuses counts what the judges of many runs let pass.
type Excuses map[checker.Excuse]ExcuseCount

// ExcuseCount is in how many runs an excuse was used, and for how many messages, records or nodes.
type ExcuseCount struct{ Runs, Cases int }

// Add counts a run.
func (x Excuses) Add(r *Report) {
	for _, use := range r.Excuses {
		x[use.Name] = ExcuseCount{x[use.Name].Runs + 1, x[use.Name].Cases + use.Count}
	}
}

// String prints a row for each excuse that was used, in the order of the manual's table.
func (x Excuses) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%-22s %7s %9s", "excuse", "runs", "cases")
	for _, rule := range checker.ExcuseTable {
		if n := x[rule.Name]; n.Runs > 0 {
			fmt.Fprintf(&b, "\n%-22s %7d %9d", rule.Name, n.Runs, n.Cases)
		}
	}
	return b.String()
}
