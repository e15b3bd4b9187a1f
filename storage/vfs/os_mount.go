//go:build unix

package vfs

import "strings"

// OSWithMount is OS(root), except that the top-level directory dir is the directory target,
// which may be on another disk. A rename across the two fails.
func OSWithMount(root, dir, target string) FS {
	return &osFS{path: root, mountDir: dir, mounted: &osFS{path: target}}
}

// resolve returns the file system that holds a checked name, and the name there.
func (o *osFS) resolve(name string) (*osFS, string) {
	first, rest, nested := strings.Cut(name, "/")
	switch {
	case o.mounted == nil || first != o.mountDir:
		return o, name
	case nested:
		return o.mounted, rest
	}
	return o.mounted, "."
}
