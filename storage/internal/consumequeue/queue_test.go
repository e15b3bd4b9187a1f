package consumequeue

import (
	"testing"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// FuzzQueueList and the floor: derived or checked files must never be trusted
// when damaged.
func FuzzQueueList(f *testing.F) {
	f.Add(List{Dispatched: 5, Queues: []QueueBounds{{Topic: "T", Queue: 1, Min: 2, Max: 3}}}.Encode())
	f.Add([]byte(queueListMagic))
	f.Fuzz(func(t *testing.T, b []byte) {
		if l, err := DecodeList(b); err == nil {
			for _, q := range l.Queues {
				if q.Queue < 0 || q.Max < 0 {
					t.Fatalf("decoded %+v", q)
				}
			}
		}
	})
}

// TestBatchesLeaveNoMemory: the room for a batch is lent to its queues, whatever their
// number, and that of a large one, as a recovery has them, is not kept.
func TestBatchesLeaveNoMemory(t *testing.T) {
	var entries []QueueEntry
	add := func(topic string, queue int32, offset int64) {
		entries = append(entries, QueueEntry{Topic: topic, Queue: queue, Offset: offset, Log: storefs.LogOff(int64(100 * len(entries))), Size: 100})
	}
	for i := range int64(2 * spareRoom / UnitBytes) {
		add("A", 0, i)
	}
	for q := range int32(2 * maxSpares) {
		add("B", q, 0)
	}
	s := NewSet(vfs.NewMem(vfs.MemOptions{}), 16, 4)
	if err := s.Append(entries, 1<<30); err != nil {
		t.Fatal(err)
	}
	if q := s.Lookup("A", 0); q.max != 2*spareRoom/UnitBytes {
		t.Errorf("A holds %d units", q.max)
	}
	for _, q := range s.Snapshot() {
		if q.pending != nil {
			t.Fatalf("queue %s/%d keeps room for %d bytes", q.Topic, q.ID, cap(q.pending))
		}
	}
	if len(s.spare) != maxSpares {
		t.Errorf("%d spare rooms, want %d", len(s.spare), maxSpares)
	}
	for _, room := range s.spare {
		if len(room) > 0 || cap(room) == 0 || cap(room) > spareRoom {
			t.Errorf("a spare room of %d bytes holds %d", cap(room), len(room))
		}
	}
}
