package storefs

import (
	"errors"
	"fmt"
	"io/fs"

	"lockstep/storage/vfs"
)

const (
	// MinOpenFiles is the fewest files of a kind that a store can work with.
	MinOpenFiles = 4
	// maxOpenSegments bounds the idle commit log files held open.
	maxOpenSegments = 64
	// MaxFileWaits bounds the pauses of one operation that finds no descriptor: 5 minutes.
	MaxFileWaits = 6000
)

// FileBudget is how many queue files and segments a store holds open: at most a quarter
// and a sixteenth of the process's limit. Connections may take half of it.
func FileBudget(fsys vfs.FS, wanted int) (queues, segments int) {
	queues, segments = wanted, maxOpenSegments
	if l, ok := fsys.(vfs.Limited); ok {
		limit := l.FileLimit()
		queues, segments = min(queues, limit/4), min(segments, limit/16)
	}
	return max(queues, MinOpenFiles), max(segments, MinOpenFiles)
}

// RetryFS repeats operations that find no free file descriptor. Running out then looks
// like a slow disk, and never interrupts a sequence of durable steps.
type RetryFS struct {
	vfs.FS
	CloseIdle func() error // closes the files that the store only caches
	Waits     int          // pauses allowed for one operation; 0 while the store opens
}

// WithFiles runs op, again if fsys is a retryFS and op finds no descriptor. op gets the
// underlying file system, so it may hold the locks that closeIdle takes.
func WithFiles[T any](fsys vfs.FS, op func(vfs.FS) (T, error)) (T, error) {
	r, ok := fsys.(*RetryFS)
	if !ok {
		return op(fsys)
	}
	for try := 0; ; try++ {
		v, err := op(r.FS)
		if !errors.Is(err, vfs.ErrTooManyFiles) {
			return v, err
		}
		if try > r.Waits {
			return v, fmt.Errorf("%w: raise the limit on open files (ulimit -n)", err)
		}
		if l, ok := r.FS.(vfs.Limited); ok && try > 0 {
			l.AwaitFiles()
		}
		if err := r.CloseIdle(); err != nil {
			return v, err
		}
	}
}

func (r *RetryFS) do(op func(vfs.FS) error) error {
	_, err := WithFiles(r, func(f vfs.FS) (struct{}, error) { return struct{}{}, op(f) })
	return err
}

// Open implements vfs.FS.
func (r *RetryFS) Open(name string) (vfs.File, error) {
	return WithFiles(r, func(f vfs.FS) (vfs.File, error) { return f.Open(name) })
}

// Create implements vfs.FS.
func (r *RetryFS) Create(name string) (vfs.File, error) {
	return WithFiles(r, func(f vfs.FS) (vfs.File, error) { return f.Create(name) })
}

// List implements vfs.FS.
func (r *RetryFS) List(dir string) ([]string, error) {
	return WithFiles(r, func(f vfs.FS) ([]string, error) { return f.List(dir) })
}

// Stat implements vfs.FS.
func (r *RetryFS) Stat(name string) (fs.FileInfo, error) {
	return WithFiles(r, func(f vfs.FS) (fs.FileInfo, error) { return f.Stat(name) })
}

// Remove implements vfs.FS.
func (r *RetryFS) Remove(name string) error {
	return r.do(func(f vfs.FS) error { return f.Remove(name) })
}

// Rename implements vfs.FS.
func (r *RetryFS) Rename(oldName, newName string) error {
	return r.do(func(f vfs.FS) error { return f.Rename(oldName, newName) })
}

// MkdirAll implements vfs.FS.
func (r *RetryFS) MkdirAll(dir string) error {
	return r.do(func(f vfs.FS) error { return f.MkdirAll(dir) })
}

// SyncDir implements vfs.FS. Only opening the directory needs a descriptor, so no
// failed fsync is ever repeated.
func (r *RetryFS) SyncDir(dir string) error {
	return r.do(func(f vfs.FS) error { return f.SyncDir(dir) })
}

// SyncAll implements vfs.Batcher.
func (r *RetryFS) SyncAll(files, dirs []string) error {
	if batch, ok := r.FS.(vfs.Batcher); ok {
		if err := batch.SyncAll(files, dirs); !errors.Is(err, vfs.ErrTooManyFiles) {
			return err
		}
	}
	return vfs.SyncEach(r, files, dirs)
}

// Each implements vfs.Batcher.
func (r *RetryFS) Each(n int, work func(int) error) error { return vfs.Each(r.FS, n, work) }
