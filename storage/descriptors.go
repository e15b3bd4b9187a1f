package storage

import (
	"errors"
	"fmt"
	"io/fs"

	"lockstep/storage/vfs"
)

const (
	// maxOpenSegments bounds the idle commit log files held open.
	maxOpenSegments = 64
	// maxFileWaits bounds the pauses of one operation that finds no descriptor: 5 minutes.
	maxFileWaits = 6000
)

// fileBudget is how many queue files and segments a store holds open: at most a quarter
// and a sixteenth of the process's limit. Connections may take half of it.
func fileBudget(fsys vfs.FS, o Options) (queues, segments int) {
	queues, segments = o.OpenFiles, maxOpenSegments
	if l, ok := fsys.(vfs.Limited); ok {
		limit := l.FileLimit()
		queues, segments = min(queues, limit/4), min(segments, limit/16)
	}
	return max(queues, minOpenFiles), max(segments, minOpenFiles)
}

// retryFS repeats operations that find no free file descriptor. Running out then looks
// like a slow disk, and never interrupts a sequence of durable steps.
type retryFS struct {
	vfs.FS
	closeIdle func() error // closes the files that the store only caches
	waits     int          // pauses allowed for one operation; 0 while the store opens
}

// withFiles runs op, again if fsys is a retryFS and op finds no descriptor. op gets the
// underlying file system, so it may hold the locks that closeIdle takes.
func withFiles[T any](fsys vfs.FS, op func(vfs.FS) (T, error)) (T, error) {
	r, ok := fsys.(*retryFS)
	if !ok {
		return op(fsys)
	}
	for try := 0; ; try++ {
		v, err := op(r.FS)
		if !errors.Is(err, vfs.ErrTooManyFiles) {
			return v, err
		}
		if try > r.waits {
			return v, fmt.Errorf("%w: raise the limit on open files (ulimit -n)", err)
		}
		if l, ok := r.FS.(vfs.Limited); ok && try > 0 {
			l.AwaitFiles()
		}
		if err := r.closeIdle(); err != nil {
			return v, err
		}
	}
}

func (r *retryFS) do(op func(vfs.FS) error) error {
	_, err := withFiles(r, func(f vfs.FS) (struct{}, error) { return struct{}{}, op(f) })
	return err
}

// Open implements vfs.FS.
func (r *retryFS) Open(name string) (vfs.File, error) {
	return withFiles(r, func(f vfs.FS) (vfs.File, error) { return f.Open(name) })
}

// Create implements vfs.FS.
func (r *retryFS) Create(name string) (vfs.File, error) {
	return withFiles(r, func(f vfs.FS) (vfs.File, error) { return f.Create(name) })
}

// List implements vfs.FS.
func (r *retryFS) List(dir string) ([]string, error) {
	return withFiles(r, func(f vfs.FS) ([]string, error) { return f.List(dir) })
}

// Stat implements vfs.FS.
func (r *retryFS) Stat(name string) (fs.FileInfo, error) {
	return withFiles(r, func(f vfs.FS) (fs.FileInfo, error) { return f.Stat(name) })
}

// Remove implements vfs.FS.
func (r *retryFS) Remove(name string) error {
	return r.do(func(f vfs.FS) error { return f.Remove(name) })
}

// Rename implements vfs.FS.
func (r *retryFS) Rename(oldName, newName string) error {
	return r.do(func(f vfs.FS) error { return f.Rename(oldName, newName) })
}

// MkdirAll implements vfs.FS.
func (r *retryFS) MkdirAll(dir string) error {
	return r.do(func(f vfs.FS) error { return f.MkdirAll(dir) })
}

// SyncDir implements vfs.FS. Only opening the directory needs a descriptor, so no
// failed fsync is ever repeated.
func (r *retryFS) SyncDir(dir string) error {
	return r.do(func(f vfs.FS) error { return f.SyncDir(dir) })
}

// SyncAll implements vfs.Batcher.
func (r *retryFS) SyncAll(files, dirs []string) error {
	if batch, ok := r.FS.(vfs.Batcher); ok {
		if err := batch.SyncAll(files, dirs); !errors.Is(err, vfs.ErrTooManyFiles) {
			return err
		}
	}
	return vfs.SyncEach(r, files, dirs)
}

// Each implements vfs.Batcher.
func (r *retryFS) Each(n int, work func(int) error) error { return vfs.Each(r.FS, n, work) }

// closeIdle closes every cached file that nobody uses.
func (s *Store) closeIdle() error {
	s.log.mu.Lock()
	err := s.log.trim(0)
	s.log.mu.Unlock()
	h := s.queues.handles
	h.mu.Lock()
	defer h.mu.Unlock()
	return errors.Join(err, h.trim(0))
}

// trim closes idle segments, first opened first, until at most keep are open. One with
// unsynced writes stays open, so that its sync sees their errors. The caller holds mu.
func (l *commitLog) trim(keep int) (err error) {
	excess, open := len(l.open)-keep, l.open[:0]
	for _, s := range l.open {
		switch {
		case s.file == nil:
			excess--
		case excess > 0 && s.refs == 0 && !s.dirty:
			err = errors.Join(err, s.file.Close())
			s.file = nil
			excess--
		default:
			open = append(open, s)
		}
	}
	l.open = open
	return err
}

// opened gives a segment its open file, within the budget. The caller holds mu.
func (l *commitLog) opened(s *segment, f vfs.File) error {
	err := l.trim(l.maxOpen - 1)
	s.file, l.open = f, append(l.open, s)
	return err
}
