// Package monitor keeps what a broker measures only for its reports and metrics. Nothing
// here affects replication or clients.
package monitor

import (
	"sort"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
)

const (
	resolution = 10 * time.Millisecond
	maxMarks   = 1024 // thinning leaves under 600 after a century
)

// Timeline remembers when the log grew, in bounded memory. An age is never too low, and
// too high by at most a tenth plus the resolution.
type Timeline struct {
	marks []mark
	end   ha.LogOffset
}

// mark says that the bytes from an offset on were appended no earlier than a time.
type mark struct {
	from ha.LogOffset
	at   node.Time
}

// Note records the log's end.
func (t *Timeline) Note(now node.Time, end ha.LogOffset) {
	switch {
	case end < t.end:
		t.marks = t.marks[:t.after(end-1)]
	case end > t.end && (len(t.marks) == 0 || now.Sub(t.marks[len(t.marks)-1].at) >= resolution):
		if len(t.marks) >= maxMarks {
			t.thin(now)
		}
		t.marks = append(t.marks, mark{t.end, now})
	}
	t.end = end
}

// thin merges neighbours whose span is small against their age.
func (t *Timeline) thin(now node.Time) {
	kept := t.marks[:1]
	for i := 1; i < len(t.marks); i++ {
		until := now
		if i+1 < len(t.marks) {
			until = t.marks[i+1].at
		}
		if until.Sub(kept[len(kept)-1].at) > now.Sub(until)/10 {
			kept = append(kept, t.marks[i])
		}
	}
	t.marks = kept
}

func (t *Timeline) after(off ha.LogOffset) int {
	return sort.Search(len(t.marks), func(i int) bool { return t.marks[i].from > off })
}

// Age is the time since the byte at off was appended, or 0 if the log ends before it.
// Bytes from before the broker's start count from the start.
func (t *Timeline) Age(now node.Time, off ha.LogOffset) time.Duration {
	if off >= t.end || len(t.marks) == 0 {
		return 0
	}
	return now.Sub(t.marks[max(0, t.after(off)-1)].at)
}
