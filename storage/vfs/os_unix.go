//go:build unix && !linux

package vfs

import (
	"os"

	"golang.org/x/sys/unix"
)

// datasync makes a file durable with the strongest call the system has (F_FULLFSYNC on
// darwin), which package os knows.
func (f *osFile) datasync() error { return f.f.Sync() }

// fallocate is not available in one form on these systems: the caller writes zeros.
func fallocate(int, int64) error { return unix.ENOSYS }

// dropCache has no counterpart here.
func dropCache(int, int64, int64) error { return unix.ENOSYS }

// lockRecord has nothing to do: on macOS and the BSDs an flock excludes fcntl locks.
func lockRecord(int) error { return nil }

// syncFileSystem has no counterpart that waits and reports errors.
func (*osFS) syncFileSystem(_, _ []string) (done bool, err error) { return false, nil }

func (*osFS) openIn(root *os.Root, name string, flag int) (*os.File, error) {
	return root.OpenFile(name, flag, fileMode)
}

// Unlinked reads the link count.
func (f *osFile) Unlinked() bool {
	var st unix.Stat_t
	err := f.control(func(fd int) error { return unix.Fstat(fd, &st) })
	return err == nil && st.Nlink == 0
}

// blockBytes is the unit of the block counts.
func blockBytes(st *unix.Statfs_t) int64 { return int64(st.Bsize) }
