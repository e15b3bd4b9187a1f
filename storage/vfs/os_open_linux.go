package vfs

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// openIn is root.OpenFile. Where the kernel can confine the path itself it takes one system
// call, not two for each directory. Every failure is left to os.Root to repeat and report.
func (o *osFS) openIn(root *os.Root, name string, flag int) (*os.File, error) {
	if dir := o.witnessOf(root); dir != nil && flag&os.O_CREATE == 0 {
		how := unix.OpenHow{Flags: uint64(flag | unix.O_CLOEXEC), Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS}
		fd, err := unix.Openat2(int(dir.Fd()), name, &how)
		runtime.KeepAlive(dir)
		if err == nil {
			return os.NewFile(uintptr(fd), o.path+"/"+name), nil
		}
	}
	return root.OpenFile(name, flag, fileMode)
}

// witnessOf is nil for the root of a mounted directory.
func (o *osFS) witnessOf(root *os.Root) *os.File {
	o.mu.Lock()
	defer o.mu.Unlock()
	if root != o.dir {
		return nil
	}
	return o.witness
}
