package vfs

import (
	"errors"
	"io/fs"
)

// Batcher is an FS that handles many files faster than one after the other.
type Batcher interface {
	// SyncAll has the effect of the function SyncAll.
	SyncAll(files, dirs []string) error
	// Each has the effect of the function Each.
	Each(n int, work func(i int) error) error
}

// Each calls work for 0 to n-1, until one fails. A Batcher may make the calls concurrently.
func Each(fsys FS, n int, work func(i int) error) error {
	if batch, ok := fsys.(Batcher); ok {
		return batch.Each(n, work)
	}
	for i := range n {
		if err := work(i); err != nil {
			return err
		}
	}
	return nil
}

// SyncAll makes the contents of files and the names in dirs durable, in no particular order.
// A file that has been removed is no error.
func SyncAll(fsys FS, files, dirs []string) error {
	if batch, ok := fsys.(Batcher); ok {
		return batch.SyncAll(files, dirs)
	}
	return SyncEach(fsys, files, dirs)
}

// SyncEach is SyncAll with one call for each name.
func SyncEach(fsys FS, files, dirs []string) error {
	for _, name := range files {
		f, err := fsys.Open(name)
		if err == nil {
			err = errors.Join(f.Sync(), f.Close())
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for _, dir := range dirs {
		if err := fsys.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}
