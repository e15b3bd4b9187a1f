//go:build unix

package vfs

import (
	"math"
	"time"

	"golang.org/x/sys/unix"
)

var _ Limited = (*osFS)(nil)

// FileLimit is the soft RLIMIT_NOFILE.
func (*osFS) FileLimit() int {
	var l unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &l); err != nil {
		return math.MaxInt32
	}
	return int(min(l.Cur, math.MaxInt32))
}

// AwaitFiles sleeps: the system does not announce a free descriptor.
func (*osFS) AwaitFiles() { time.Sleep(50 * time.Millisecond) }
