// Package habit finds a mechanism that has stopped working, although no run fails.
//
// The product has a fallback behind most of its mechanisms. Without its hand-over, a master is still replaced, only later.
// No judge can demand the hand-over of one run, because a fault may always prevent it. But a sweep shows it in some share
// of its runs, and that share does not depend on the seeds.
//
// A habit is one thing that a kind of server does: an event, a request, an answer to a request, a frame to a replica or a disk
// operation. Events and answers differ by the first words of their reason. Nobody lists the habits, so a new mechanism has them too.
// A sweep counts the runs that show each, and compares that with an earlier sweep.
package habit

import (
	"fmt"
	"maps"
	"slices"
)

// Any change of the code shifts the runs. So a habit has changed only if one sweep shows it in LeastRuns,
// and in over factor times as many as the other. At that bound, chance does so once in 2,000 times.
const (
	// LeastRuns is also the smallest sweep that can show a change.
	LeastRuns = 15
	factor    = 10
)

// Counts has the number of runs that show each habit.
type Counts map[string]int

// Add counts the habits of one run n times; -1 takes them back.
func (c Counts) Add(habits []string, n int) {
	for _, h := range habits {
		c[h] += n
	}
}

// Change is a habit that two sweeps of the same size show in very different numbers of runs.
type Change struct {
	Habit       string
	Before, Now int
}

// Lost reports that the habit has become rare, and not common.
func (c Change) Lost() bool { return c.Now < c.Before }

// String says what has changed, in one line.
func (c Change) String() string {
	return fmt.Sprintf("%s: in %d runs, and was in %d", c.Habit, c.Now, c.Before)
}

// Changes lists the changed habits, the one of the fewest runs first.
func Changes(before, now Counts) (changes []Change) {
	all := maps.Clone(before)
	maps.Copy(all, now)
	for _, h := range slices.Sorted(maps.Keys(all)) {
		if most := max(before[h], now[h]); most >= LeastRuns && most > factor*min(before[h], now[h]) {
			changes = append(changes, Change{h, before[h], now[h]})
		}
	}
	slices.SortStableFunc(changes, func(a, b Change) int { return max(a.Before, a.Now) - max(b.Before, b.Now) })
	return changes
}
