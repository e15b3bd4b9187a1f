package vfs

import (
	"testing"

	"golang.org/x/sys/unix"
)

// Docker Desktop shares a Mac's folders with these sizes.
func TestLinuxCountsBlocksInFragments(t *testing.T) {
	got := usageOf(&unix.Statfs_t{Bsize: 1 << 20, Frsize: 4096, Blocks: 100, Bfree: 50, Bavail: 40})
	if want := (Usage{Total: 90 * 4096, Free: 40 * 4096}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
