package simtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"lockstep/sim"
)

// tally counts the faults that had an effect, by name.
type tally map[string]int

// addFate counts what happens to a message.
func (t tally) addFate(f fate) {
	switch {
	case f.lost:
		t["lost messages"]++
		return
	case f.held != notHeld:
		t["messages held for a rival"]++
	case f.late > 0:
		t["late messages"]++
	}
	if f.again > 0 {
		t["repeated messages"]++
	}
}

// appliedFaults completes the tally of a finished run. A fault that a later one has ended counts too.
func (r *run[M]) appliedFaults() tally {
	for _, f := range r.world.Faults() {
		if result := r.world.Outcomes().Of(f).Result; result == sim.Applied || result == sim.CutShort {
			r.applied[f.Name()]++
		}
	}
	for _, c := range r.noise.drawn {
		if strings.HasPrefix(c.Site.Name, branchPrefix) {
			r.applied["rare branches"]++
		}
	}
	return r.applied
}

// passText says what a sweep that has passed stands for.
func passText(caller string, seeds int, applied tally) string {
	var counts []string
	for _, name := range slices.Sorted(maps.Keys(applied)) {
		counts = append(counts, fmt.Sprintf("%s %d", name, applied[name]))
	}
	if len(counts) == 0 {
		counts = []string{"none"}
	}
	return fmt.Sprintf("simtest: %s: %d seeds passed; faults applied: %s", caller, seeds, strings.Join(counts, ", "))
}
