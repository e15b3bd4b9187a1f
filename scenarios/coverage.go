package scenarios

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// Cell is one unit of fault coverage: a fault kind, the role that it struck and the protocol phase.
type Cell = harness.Cell

// Coverage counts the runs that reached each cell.
type Coverage map[Cell]int

// Add counts a run.
func (c Coverage) Add(r *Report) {
	for _, cell := range r.Coverage {
		c[cell]++
	}
}

// String prints a row for each fault kind and role, and a column for each phase.
func (c Coverage) String() string {
	order := func(a, b Cell) int { return cmp.Or(cmp.Compare(a.Fault, b.Fault), cmp.Compare(a.Role, b.Role)) }
	rows := slices.CompactFunc(slices.SortedFunc(maps.Keys(c), order), func(a, b Cell) bool { return order(a, b) == 0 })
	phases := harness.CoveragePhases()
	var b strings.Builder
	fmt.Fprintf(&b, "%-15s %-12s", "fault", "role")
	for _, p := range phases {
		fmt.Fprintf(&b, "%10s", p)
	}
	for _, row := range rows {
		fmt.Fprintf(&b, "\n%-15s %-12s", row.Fault, row.Role)
		for _, row.Phase = range phases {
			fmt.Fprintf(&b, "%10d", c[row])
		}
	}
	missed := slices.DeleteFunc(sim.Kinds(), func(k sim.FaultKind) bool {
		return k == sim.Action || k == sim.Start || slices.ContainsFunc(rows, func(row Cell) bool { return row.Fault == k })
	})
	fmt.Fprintf(&b, "\n%d of these %d cells reached", len(c), len(rows)*len(phases))
	if len(missed) > 0 {
		fmt.Fprintf(&b, "; never injected: %v", missed)
	}
	return b.String()
}
