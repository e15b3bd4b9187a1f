package vfs

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// syncFileSystem calls syncfs. done says that this is as good as a sync of each name;
// otherwise it has only made those syncs cheap.
func (o *osFS) syncFileSystem(files, dirs []string) (done bool, err error) {
	if _, err := o.root(false); err != nil {
		return false, err
	}
	fd := int(o.witness.Fd())
	err = retry(func() error { return unix.Syncfs(fd) })
	if err == unix.ENOSYS || err == unix.EPERM || !syncfsReportsErrors(fd) || !o.onRootDevice(slices.Concat(files, dirs)) {
		return false, nil
	}
	if err == nil {
		err = o.witness.Sync() // before Linux 5.17, syncfs drops the journal's errors
	}
	if err != nil {
		return false, opError(OpSync, ".", mapError(err))
	}
	return true, nil
}

// syncfsReportsErrors is true from Linux 5.8 on, for local file systems.
func syncfsReportsErrors(fd int) bool {
	var system unix.Utsname
	var st unix.Statfs_t
	if unix.Uname(&system) != nil || unix.Fstatfs(fd, &st) != nil {
		return false
	}
	var major, minor int
	if _, err := fmt.Sscanf(unix.ByteSliceToString(system.Release[:]), "%d.%d", &major, &minor); err != nil || major < 5 || major == 5 && minor < 8 {
		return false
	}
	return slices.Contains([]uint32{unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC}, uint32(st.Type))
}

// onRootDevice reports whether no other file system is mounted in the first two levels of the names.
func (o *osFS) onRootDevice(names []string) bool {
	device := func(info os.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Dev }
	root, err := o.witness.Stat()
	if err != nil {
		return false
	}
	seen := map[string]bool{}
	for _, name := range names {
		if parts := strings.SplitN(name, "/", 3); len(parts) == 3 {
			name = name[:len(parts[0])+1+len(parts[1])]
		}
		if seen[name] {
			continue
		}
		seen[name] = true
		if info, err := o.Stat(name); err != nil || device(info) != device(root) {
			return false
		}
	}
	return true
}
