package consumequeue

import (
	"container/list"
	"errors"
	"fmt"
	"sync"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// fileHandles keeps recently used consume queue files open, at most limit of
// them beside those in use at the moment.
type fileHandles struct {
	fsys  vfs.FS
	limit int

	mu     sync.Mutex
	byName map[string]*fileHandle
	all    list.List // of *fileHandle, least recently used first
	// removals counts the calls of forget: a file opened across one may have lost its name.
	removals uint64
}

type fileHandle struct {
	name  string
	file  vfs.File
	refs  int
	place *list.Element // in all
	gone  bool          // forgotten while in use: the last user closes it
}

func newFileHandles(fsys vfs.FS, limit int) *fileHandles {
	return &fileHandles{fsys: fsys, limit: limit, byName: map[string]*fileHandle{}}
}

// get returns an open handle of name. With create the file is made, of the
// given size in zeros, when it does not exist.
func (h *fileHandles) get(name string, create bool, size int64) (*fileHandle, error) {
	return storefs.WithFiles(h.fsys, func(fsys vfs.FS) (*fileHandle, error) { return h.tryGet(fsys, name, create, size) })
}

func (h *fileHandles) tryGet(fsys vfs.FS, name string, create bool, size int64) (*fileHandle, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.byName[name] == nil && !create {
		if e, err := h.openUnlocked(fsys, name); e != nil || err != nil {
			return e, err
		}
	}
	if e := h.byName[name]; e != nil {
		e.refs++
		h.all.MoveToBack(e.place)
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
		return nil, fmt.Errorf("open %s: %w", name, storefs.MapDisk(err))
	}
	return h.add(name, f)
}

// openUnlocked releases mu while it opens a file, which may wait for the device. It returns no
// handle if this file was opened, or any was removed, meanwhile.
func (h *fileHandles) openUnlocked(fsys vfs.FS, name string) (*fileHandle, error) {
	removals := h.removals
	h.mu.Unlock()
	f, err := fsys.Open(name)
	h.mu.Lock()
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", name, storefs.MapDisk(err))
	}
	if h.byName[name] != nil || h.removals != removals {
		return nil, f.Close()
	}
	return h.add(name, f)
}

func (h *fileHandles) add(name string, f vfs.File) (*fileHandle, error) {
	e := &fileHandle{name: name, file: f, refs: 1}
	h.byName[name] = e
	e.place = h.all.PushBack(e)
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
	for next := h.all.Front(); next != nil && h.all.Len() > keep; {
		oldest := next.Value.(*fileHandle)
		if next = next.Next(); oldest.refs > 0 {
			continue // if all are in use: over the limit for a moment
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
	h.all.Remove(e.place)
}

// forget drops the handle of a file that has been removed. Called earlier, it would let a reader
// cache the file again.
func (h *fileHandles) forget(name string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.removals++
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
	for h.all.Len() > 0 {
		e := h.all.Front().Value.(*fileHandle)
		h.drop(e)
		errs = append(errs, e.file.Close())
	}
	return errors.Join(errs...)
}
