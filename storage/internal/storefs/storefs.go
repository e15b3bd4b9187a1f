// Package storefs has what every part of a store needs of its directory: the names of the files,
// the errors, and operations that are durable or wait for a free descriptor.
package storefs

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage/vfs"
)

// AllZero reports whether b holds zeros only.
func AllZero(b []byte) bool {
	for len(b) >= 8 {
		if binary.LittleEndian.Uint64(b) != 0 {
			return false
		}
		b = b[8:]
	}
	for _, c := range b {
		if c != 0 {
			return false
		}
	}
	return true
}

// ReadFullAt reads len(b) bytes at off and takes a short file for an error.
func ReadFullAt(f vfs.File, b []byte, off int64) error {
	n, err := f.ReadAt(b, off)
	if n == len(b) {
		return nil
	}
	if err == nil || errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return err
}

// LogOff makes a log offset of a byte position.
func LogOff(off int64) ha.LogOffset { return ha.LogOffset(off) }

// SyncDirs makes the names that are there durable, and the absence of those that
// are not: after a kill the directory in memory can be ahead of the disk, and
// recovery must not build on a removal that a power loss would undo.
func SyncDirs(fsys vfs.FS) error {
	for _, dir := range []string{DirCommitLog, DirConsumeQueue, DirConfig, DirLockstep} {
		if err := vfs.MkdirAllSync(fsys, dir); err != nil {
			return fmt.Errorf("make %s: %w", dir, MapDisk(err))
		}
	}
	return nil
}

// ListDir lists a directory without vfs.LostAndFound; an absent one is empty.
func ListDir(fsys vfs.FS, dir string) ([]string, error) {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", dir, err)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == vfs.LostAndFound }), nil
}

// RemoveTree removes the files in a directory and depth levels below it; the
// directories stay.
func RemoveTree(fsys vfs.FS, dir string, depth int) error {
	names, err := ListDir(fsys, dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		path := dir + "/" + name
		if depth > 0 {
			err = RemoveTree(fsys, path, depth-1)
		} else {
			err = fsys.Remove(path)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove %s: %w", path, err)
		}
	}
	if err := fsys.SyncDir(dir); err != nil {
		return fmt.Errorf("sync %s: %w", dir, err)
	}
	return nil
}

// RemoveDurably removes a file, if it exists, and makes that durable.
func RemoveDurably(fsys vfs.FS, name string) error {
	if err := fsys.Remove(name); err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return fmt.Errorf("remove %s: %w", name, err)
	}
	dir := "."
	if i := strings.LastIndexByte(name, '/'); i >= 0 {
		dir = name[:i]
	}
	if err := fsys.SyncDir(dir); err != nil {
		return fmt.Errorf("sync %s: %w", dir, err)
	}
	return nil
}
