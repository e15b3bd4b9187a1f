//go:build linux && !race

package stream

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// These calls cannot block, so they bypass Go's scheduler. Announcing them would wake its monitor
// thread, which hands the processor to another thread whenever a call takes 20 µs.

func readSocket(fd uintptr, b []byte) (int, error) { return transfer(unix.SYS_READ, fd, b) }

func writeSocket(fd uintptr, b []byte) (int, error) { return transfer(unix.SYS_WRITE, fd, b) }

func transfer(call, fd uintptr, b []byte) (int, error) {
	n, _, errno := unix.RawSyscall(call, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)))
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}
