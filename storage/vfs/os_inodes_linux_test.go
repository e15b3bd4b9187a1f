package vfs

import (
	"errors"
	"fmt"
	"testing"

	"golang.org/x/sys/unix"
)

func TestOSOutOfInodes(t *testing.T) {
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=1m,nr_inodes=8"); err != nil {
		t.Skip("cannot mount a tmpfs:", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) }) // the folder's removal reports a failure
	fsys := OS(dir)
	if err := WriteAtomic(fsys, "big", make([]byte, 2<<20)); !errors.Is(err, ErrNoSpace) || errors.Is(err, ErrNoInodes) {
		t.Errorf("without bytes: %v", err)
	}
	var err error
	for i := 0; i < 8 && err == nil; i++ {
		err = fsys.MkdirAll(fmt.Sprint("topic", i, "/0"))
	}
	if !errors.Is(err, ErrNoSpace) || !errors.Is(err, ErrNoInodes) {
		t.Errorf("without inodes: %v", err)
	}
}
