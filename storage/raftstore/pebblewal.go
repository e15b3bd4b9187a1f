package raftstore

import (
	"fmt"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	pebblevfs "github.com/cockroachdb/pebble/v2/vfs"
)

// When closing or creating a write-ahead log fails, Pebble panics and then unlocks an
// unlocked mutex, which cannot be recovered. These errors must not reach it.

func (f *pebbleFailure) walCreated(info pebble.WALCreateInfo) {
	if info.Err != nil {
		f.halt(fmt.Errorf("pebble: create write-ahead log: %w", info.Err))
	}
}

// walFS intercepts the errors of open write-ahead logs.
type walFS struct {
	pebblevfs.FS
	failure *pebbleFailure
}

func (fs walFS) Create(name string, category pebblevfs.DiskWriteCategory) (pebblevfs.File, error) {
	f, err := fs.FS.Create(name, category)
	return fs.watch(name, f, err)
}

func (fs walFS) ReuseForWrite(old, name string, category pebblevfs.DiskWriteCategory) (pebblevfs.File, error) {
	f, err := fs.FS.ReuseForWrite(old, name, category)
	return fs.watch(name, f, err)
}

func (fs walFS) Unwrap() pebblevfs.FS { return fs.FS }

func (fs walFS) watch(name string, f pebblevfs.File, err error) (pebblevfs.File, error) {
	if err != nil || !strings.HasSuffix(name, ".log") {
		return f, err
	}
	return walFile{f, fs.failure}, nil
}

type walFile struct {
	pebblevfs.File
	failure *pebbleFailure
}

// check returns only when err is nil.
func (f walFile) check(err error) error {
	if err != nil {
		f.failure.halt(fmt.Errorf("pebble: write-ahead log: %w", err))
	}
	return err
}

func (f walFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, f.check(err)
}

func (f walFile) SyncTo(length int64) (bool, error) {
	full, err := f.File.SyncTo(length)
	return full, f.check(err)
}

func (f walFile) Sync() error     { return f.check(f.File.Sync()) }
func (f walFile) SyncData() error { return f.check(f.File.SyncData()) }
func (f walFile) Close() error    { return f.check(f.File.Close()) }
