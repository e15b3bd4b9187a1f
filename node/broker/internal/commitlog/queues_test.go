package commitlog

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage"
)

// TestQueueMarks: entries become visible with confirm, are filed in batches, and
// leave memory only when they are both.
func TestQueueMarks(t *testing.T) {
	var qt queueTable
	qt.reset([]storage.QueueBounds{{Topic: "T", Queue: 0, Min: 3, Max: 9, Visible: 5}}, 1000)
	q := qt.open("T", 0)
	for i := range 10 {
		qt.enter(q, QueueEntry{Log: ha.LogOffset(1000 + i*100), Size: 100}, 0)
	}
	qt.show(900)
	if q.seen != 5 {
		t.Fatalf("shows %d below the recovered end", q.seen)
	}
	qt.show(1350)
	if q.seen != 12 { // 9 recovered, three whole records above
		t.Fatalf("shows %d at 1350", q.seen)
	}
	if got := len(qt.collect(1500)); got != 5 || qt.filed(2000) != 1000 {
		t.Fatalf("%d entries collected, filed %d", got, qt.filed(2000))
	}
	qt.done = qt.sent
	qt.evict(1250)
	if _, ok := q.Entry(10); ok {
		t.Error("an entry outlived its record")
	}
	if e, ok := q.Entry(12); !ok || e.Log != 1300 {
		t.Errorf("entry 12: %+v %v", e, ok)
	}
	qt.evict(5000)
	if q.recent.Len() != 7 {
		t.Errorf("%d entries left: only filed and visible ones may go", q.recent.Len())
	}
	qt.check(1350)
}
