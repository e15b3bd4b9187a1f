package host

import (
	"time"

	"golang.org/x/sys/unix"

	"lockstep/node"
)

// Clock samples a node's clocks. It is called from several goroutines.
type Clock func() node.Now

// BootClock is the real clock: CLOCK_BOOTTIME or its like, which runs across suspends,
// so that a lease does not outlive its time on a machine that slept (P12).
func BootClock() Clock {
	return func() node.Now { return readTogether(bootTime, time.Now) }
}

func bootTime() node.Time {
	var ts unix.Timespec
	if err := readBootClock(&ts); err != nil {
		panic("the boot clock is not readable: " + err.Error()) // every supported kernel has it
	}
	return node.Time(ts.Nano())
}

// readTogether reads both clocks, and again if the thread was descheduled between them. A broker converts
// a message's delivery time from one clock to the other, so a gap would make the message early.
func readTogether(mono func() node.Time, wall func() time.Time) (now node.Now) {
	const tries, longestGap = 4, 500 * time.Microsecond
	for range tries {
		before := wall()
		now = node.Now{Mono: mono(), Wall: before.UnixMilli()}
		if gap := time.Duration(wall().UnixNano() - before.UnixNano()); gap.Abs() <= longestGap {
			break
		}
	}
	return now
}
