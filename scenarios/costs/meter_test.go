package costs

import (
	"flag"
	"fmt"
	"runtime"
	"runtime/metrics"
	"time"

	"lockstep/node"
)

var times = flag.Bool("times", false, "also take the CPU time of each step, which needs Linux")

// The bounds. The package comment states them.
const (
	kib = 1 << 10
	mib = 1 << 20

	// Preparing a frame allocates at most so many times its size and its price, which the host has reserved.
	preparedGrowth = 4
	preparedSpare  = 2 * mib // the runtime counts small objects by whole spans
	// All daemons together allocate at most so much for each byte received or answered, and for each request.
	allocatedPerByte    = 128
	allocatedPerRequest = 128 * kib
	allocatedSpare      = 4 * mib
	// They retain at most so much while the connection is open. Bytes that no handler reads count nothing.
	retainedPerByte    = 16
	retainedPerRequest = 8 * kib
	retainedSpare      = 3 * mib
	mostRetained       = 256 * mib
	// One step allocates at most so much.
	stepAllocated = 96 * mib
	// With -times, longer steps are listed. No time fails the test, because a loaded machine stretches it.
	stepAim = 50 * time.Millisecond
)

// usage is what a piece of work has taken.
type usage struct {
	allocated int64
	cpu       time.Duration // 0 without -times
}

func (u *usage) add(more usage) {
	u.allocated += more.allocated
	u.cpu += more.cpu
}

// full reports a step that a host would feed no further frame.
func (u *usage) full(bytes int) bool { return int64(bytes)+u.allocated >= stepBytes }

var allocations = []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}

func read() (u usage) {
	metrics.Read(allocations)
	u.allocated = int64(allocations[0].Value.Uint64())
	if *times {
		u.cpu = threadTime()
	}
	return u
}

func measure(work func()) usage {
	before := read()
	work()
	after := read()
	return usage{after.allocated - before.allocated, after.cpu - before.cpu}
}

func unmeasured(work func()) usage {
	work()
	return usage{}
}

// liveHeap is the memory that is in use.
func liveHeap() int64 {
	runtime.GC()
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return int64(live[0].Value.Uint64())
}

// meter adds up what a cluster does.
type meter struct {
	requests, bytes, answered int64 // of clients
	allocated                 int64
	longest                   time.Duration
	failures                  []string
}

func (m *meter) fail(format string, args ...any) {
	if len(m.failures) < 3 {
		m.failures = append(m.failures, fmt.Sprintf(format, args...))
	}
}

func (m *meter) received(size int) {
	m.requests++
	m.bytes += int64(size)
}

func (m *meter) prepared(daemon string, reserved int64, u usage) {
	m.allocated += u.allocated
	if u.allocated > preparedGrowth*reserved+preparedSpare {
		m.fail("the %s allocated %d KiB to prepare a frame for which %d KiB were reserved", daemon, u.allocated/kib, reserved/kib)
	}
}

func (m *meter) charged(daemon string, w node.Work) {
	if w.Exceeded() {
		m.fail("a step of the %s began a job after its budget was spent: %+v", daemon, w)
	}
}

func (m *meter) step(daemon string, u usage) {
	m.allocated += u.allocated
	m.longest = max(m.longest, u.cpu)
	if u.allocated > stepAllocated {
		m.fail("a step of the %s allocated %d MiB", daemon, u.allocated/mib)
	}
}

// checkAllocated judges all that was allocated. inflated is what the requests hold once they are inflated.
// The requests that still wait for their turn count only with their bytes.
func (m *meter) checkAllocated(inflated, waiting int64) {
	served := max(m.requests-waiting, 0)
	if most := allocatedPerByte*(m.bytes+m.answered+inflated) + allocatedPerRequest*served + allocatedSpare; m.allocated > most {
		m.fail("%d requests of %d KiB with answers of %d KiB allocated %d KiB", m.requests, m.bytes/kib, m.answered/kib, m.allocated/kib)
	}
}

// checkRetained judges the memory that the daemons keep for requests of which they have used so many bytes.
func (m *meter) checkRetained(when string, retained, requests, used int64) {
	if retained > min(retainedPerByte*used+retainedPerRequest*requests+retainedSpare, mostRetained) {
		m.fail("%s, %d KiB are retained for %d requests with %d KiB in use", when, retained/kib, requests, used/kib)
	}
}
