package replication

import (
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
)

// setGrewAfter is when a larger set of group a was committed, or the end of the run.
func setGrewAfter(r *harness.Run, at int64) int64 {
	size := -1
	for i := range r.Judge.Events {
		e := &r.Judge.Events[i]
		if e.Group != harness.GroupName(0) || e.Kind != event.SetAltered || e.At < at {
			continue
		}
		if size >= 0 && len(e.Set) > size {
			return e.At
		}
		size = len(e.Set)
	}
	return r.World.Now()
}
