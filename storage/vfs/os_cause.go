//go:build unix

package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// withCause adds the true cause to an error whose own words mislead.
func withCause(root *os.Root, name string, err error) error {
	errno, fromSystem := errors.AsType[unix.Errno](err)
	if errno == unix.ENOSPC && lacksInodes(root, name) {
		return fmt.Errorf("%w: %w", ErrNoInodes, err)
	}
	if err == nil || fromSystem {
		return err
	}
	if link := refusedLink(root, name); link != "" {
		return fmt.Errorf("%s is %w: move its target back in place of the link, or mount it there (mount --bind)",
			path.Join(root.Name(), link), ErrOutsideLink)
	}
	return err
}

// lacksInodes asks the file system of the nearest directory above a name that exists.
func lacksInodes(root *os.Root, name string) bool {
	for name != "." {
		name = path.Dir(name)
		if st, err := statfs(root, name); err == nil {
			return st.Files > 0 && st.Ffree == 0 // a file system without a limit reports 0 for both
		}
	}
	return false
}

// refusedLink returns the first part of a name that is a link which root does not follow, or "".
func refusedLink(root *os.Root, name string) string {
	prefix := ""
	for part := range strings.SplitSeq(name, "/") {
		prefix = path.Join(prefix, part)
		info, err := root.Lstat(prefix)
		if err != nil || info.Mode()&fs.ModeSymlink == 0 {
			continue
		}
		if _, err := root.Stat(prefix); err != nil {
			return prefix
		}
	}
	return ""
}
