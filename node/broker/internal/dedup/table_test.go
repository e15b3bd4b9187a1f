package dedup

import (
	"math"
	"runtime"
	"slices"
	"testing"

	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/storage"
)

func printOf(n int) fingerprint {
	return fingerprint{byte(n), byte(n >> 8), byte(n >> 16), 15: byte(n / 7)}
}

func TestTableAgainstAList(t *testing.T) {
	for _, first := range []uint64{0, math.MaxInt32 - 999, math.MaxUint32 - 999} { // links wrap
		rnd, tb, end := prng.New(first), table{first: first, next: first}, ha.LogOffset(0)
		var list []entry
		for step := range 30_000 {
			p := printOf(rnd.Intn(5000))
			switch n := rnd.Intn(100); {
			case n == 0:
				end = max(0, end-ha.LogOffset(rnd.Intn(20)))
				tb.cut(end)
				list = slices.DeleteFunc(list, func(e entry) bool { return e.log >= end })
			case len(list) > 0 && n < 20+step/5000%2*60:
				tb.dropOldest()
				list = list[1:]
			default:
				list = append(list, entry{print: p, log: end})
				tb.push(list[len(list)-1], storage.Host{Port: 1})
				end++
			}
			got := tb.appendEqual(nil, &p)
			for i := len(list) - 1; i >= 0; i-- {
				if list[i].print != p {
					continue
				}
				if len(got) == 0 || got[0].log != list[i].log || tb.hostAt(got[0].log).Port != 1 {
					t.Fatalf("step %d: the entry at %d is not found", step, list[i].log)
				}
				got = got[1:]
			}
			if len(got) > 0 || tb.len() != len(list) {
				t.Fatalf("step %d: %d entries too many are found; length %d, want %d", step, len(got), tb.len(), len(list))
			}
		}
	}
}

func TestBytesForEachMessage(t *testing.T) {
	const n = 1<<17 + 1 // the buckets have just doubled
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before, tb := heap(), table{}
	for i := range n {
		tb.push(entry{print: printOf(i)}, storage.Host{})
	}
	if each := (heap() - before) / int64(tb.len()); each >= 64 {
		t.Errorf("%d bytes", each)
	}
	runtime.KeepAlive(tb)
}
