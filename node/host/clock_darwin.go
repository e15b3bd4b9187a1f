package host

import "golang.org/x/sys/unix"

// bootClock runs while the machine sleeps, as this one does on darwin.
const bootClock = unix.CLOCK_MONOTONIC

func readBootClock(ts *unix.Timespec) error { return unix.ClockGettime(bootClock, ts) }
