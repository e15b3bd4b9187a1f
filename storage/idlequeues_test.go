package storage

import (
	"strings"
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage/vfs"
)

// fillSegment appends to a busy queue until the log is in its next segment.
func (a *appender) fillSegment() {
	size := ha.LogOffset(a.s.o.Segment)
	for segment := a.end / size; a.end/size == segment; {
		a.append(message("busy", 0, strings.Repeat("x", int(size)/4)))
	}
}

func (a *appender) expireSegment() Result {
	a.sync()
	a.file()
	first, _, _ := a.s.log.Bounds()
	return a.must(Op{Kind: OpExpire, Off: ha.LogOffset(first + a.s.o.Segment)})
}

func TestExpiryReadsNothingOfIdleQueues(t *testing.T) {
	disk := vfs.NewMem(vfs.MemOptions{})
	a := openStore(t, disk, testOptions(1))
	for range 3 {
		a.fillSegment()
	}
	a.append(message("idle", 0, "m"), message("idle", 0, "m"))
	a.expireSegment()
	disk.SetFaults(vfs.FaultFunc(func(op vfs.Op) vfs.Fault {
		if strings.Contains(op.Name, "idle") {
			t.Errorf("%v of %s", op.Kind, op.Name)
		}
		return vfs.Fault{}
	}))
	a.expireSegment()
	a.expireSegment()
}

// Every order of six steps leaves a queue's minimum at its first record that the log has.
func TestExpiryOfARarelyUsedQueue(t *testing.T) {
	const kinds, steps = 3, 6
	for order := range 729 {
		a := openStore(t, vfs.NewMem(vfs.MemOptions{}), testOptions(1))
		size := ha.LogOffset(a.s.o.Segment)
		var ends []ha.LogOffset // of the queue's records
		first := ha.LogOffset(0)
		a.fillSegment()
		a.fillSegment()
		cutAt := a.end
		a.fillSegment()
		for rest, step := order, 0; step < steps; rest, step = rest/kinds, step+1 {
			switch rest % kinds {
			case 0:
				a.append(message("rare", 0, "m"))
				ends = append(ends, a.end)
				a.fillSegment()
			case 1:
				if cutAt > first {
					a.sync()
					a.file()
					a.truncate(cutAt)
					ends = nil
				}
			case 2:
				if first+size >= a.end {
					continue
				}
				r := a.expireSegment()
				first = ha.LogOffset(r.Offset)
				expired := 0
				for expired < len(ends) && ends[expired] <= first {
					expired++
				}
				for _, q := range r.Queues {
					if q.Topic == "rare" && q.Min != int64(expired) {
						t.Fatalf("order %d, step %d: %+v, and %d of %v lie below %d", order, step, q, expired, ends, first)
					}
				}
			}
		}
	}
}
