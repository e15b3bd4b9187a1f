//go:build unix

package vfs

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// Locate implements Locator.
func (o *osFS) Locate() Location {
	if o.mounted == nil {
		return o.locateRoot()
	}
	return max(o.locateRoot(), o.mounted.locateRoot())
}

// locateRoot reads both inode numbers each time, because some file systems renumber their files.
func (o *osFS) locateRoot() Location {
	o.mu.Lock()
	witness := o.witness
	o.mu.Unlock()
	if witness == nil {
		return InPlace // nothing is open yet
	}
	atPath, errPath := os.Stat(o.path)
	open, errOpen := witness.Stat()
	switch {
	case errors.Is(errPath, fs.ErrNotExist), errors.Is(errPath, unix.ENOTDIR):
		return Displaced
	case errPath != nil, errOpen != nil:
		return LocationUnknown
	case os.SameFile(atPath, open):
		return InPlace
	}
	return Displaced
}

// forgetRemovedRoot lets the next operation open the path again, because a removed directory takes no new files.
// A directory that was only renamed still has its files, and stays in use.
func (o *osFS) forgetRemovedRoot() {
	if o.locateRoot() != Displaced {
		return
	}
	names, err := o.List(".")
	empty := err == nil && len(names) == 0
	if empty || errors.Is(err, fs.ErrNotExist) {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.dir, o.witness = nil, nil // other operations may still use them, so the collector closes them
	}
}
