package vfs

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

// A Java broker locks the first byte of the file with fcntl.
func TestLockExcludesJavaBroker(t *testing.T) {
	dir := t.TempDir()
	java, err := os.Create(filepath.Join(dir, "lock"))
	if err != nil {
		t.Fatal(err)
	}
	javaLock := func() error {
		return unix.FcntlFlock(java.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK, Len: 1})
	}
	ours, err := OS(dir).Lock("lock")
	if err != nil {
		t.Fatal(err)
	}
	if javaLock() == nil {
		t.Error("Java got the lock of an open store")
	}
	if err := errors.Join(ours.Close(), javaLock()); err != nil {
		t.Fatal(err)
	}
	if _, err := OS(dir).Lock("lock"); !errors.Is(err, ErrLocked) {
		t.Errorf("locking Java's store: %v", err)
	}
	if err := java.Close(); err != nil {
		t.Fatal(err)
	}
}
