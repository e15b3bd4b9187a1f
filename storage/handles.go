package storage

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"lockstep/storage/vfs"
)

// fileHandles keeps recently used consume queue files open, at most limit of
// them beside those in use at the moment.
type fileHandles struct {
	fsys  vfs.FS
	limit int

	mu     sync.Mutex
	byName map[string]*fileHandle
	all    []*fileHandle
	clock  uint64 // of the last use: the lowest goes first
}

type fileHandle struct {
	name string
	file vfs.File
	refs int
	used uint64
	gone bool // forgotten while in use: the last user closes it
}

func newFileHandles(fsys vfs.FS, limit int) *fileHandles {
	return &fileHandles{fsys: fsys, limit: limit, byName: map[string]*fileHandle{}}
}

// get returns an open handle of name. With create the file is made, of the
// given size in zeros, when it does not exist.
func (h *fileHandles) get(name string, create bool, size int64) (*fileHandle, error) {
	return withFiles(h.fsys, func(fsys vfs.FS) (*fileHandle, error) { return h.tryGet(fsys, name, create, size) })
}

func (h *fileHandles) tryGet(fsys vfs.FS, name string, create bool, size int64) (*fileHandle, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	if e := h.byName[name]; e != nil {
		e.refs++
		e.used = h.clock
		return e, nil
	}
	var f vfs.File
	var err error
	if create {
		f, err = fsys.Create(name)
		if err == nil {
			if err = f.Truncate(size); err != nil {
				err = errors.Join(err, f.Close())
			}
		}
	} else {
		f, err = fsys.Open(name)
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", name, mapDisk(err))
	}
	e := &fileHandle{name: name, file: f, refs: 1, used: h.clock}
	h.byName[name] = e
	h.all = append(h.all, e)
	return e, h.trim(h.limit)
}

// put gives a handle back.
func (h *fileHandles) put(e *fileHandle) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	e.refs--
	if e.gone && e.refs == 0 {
		return e.file.Close()
	}
	return nil
}

// trim closes the least recently used handles until at most keep are open. The caller
// holds mu.
func (h *fileHandles) trim(keep int) error {
	for len(h.all) > keep {
		var oldest *fileHandle
		for _, e := range h.all {
			if e.refs == 0 && (oldest == nil || e.used < oldest.used) {
				oldest = e
			}
		}
		if oldest == nil {
			return nil // all in use: over the limit for a moment
		}
		h.drop(oldest)
		if err := oldest.file.Close(); err != nil {
			return err
		}
	}
	return nil
}

func (h *fileHandles) drop(e *fileHandle) {
	delete(h.byName, e.name)
	i := slices.Index(h.all, e)
	h.all = slices.Delete(h.all, i, i+1)
}

// forget drops the handle of a file that is removed or replaced.
func (h *fileHandles) forget(name string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	e := h.byName[name]
	if e == nil {
		return nil
	}
	h.drop(e)
	if e.refs > 0 {
		e.gone = true
		return nil
	}
	return e.file.Close()
}

// close closes every handle.
func (h *fileHandles) close() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	var errs []error
	for _, e := range h.all {
		errs = append(errs, e.file.Close())
	}
	clear(h.byName)
	h.all = nil
	return errors.Join(errs...)
}
