package host

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// bootClock runs while the machine is suspended.
const bootClock = unix.CLOCK_BOOTTIME

// readBootClock cannot block, so it bypasses Go's scheduler, whose monitor thread it would wake.
func readBootClock(ts *unix.Timespec) error {
	if _, _, errno := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, bootClock, uintptr(unsafe.Pointer(ts)), 0); errno != 0 {
		return errno
	}
	return nil
}
