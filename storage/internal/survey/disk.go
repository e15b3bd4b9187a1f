package survey

import (
	"bytes"
	"errors"
	"io"
	"path"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// Disk is a file system without writing methods.
type Disk interface {
	ReadFile(name string) ([]byte, error)
	Exists(name string) (bool, error)
	// List takes a missing folder for an empty one.
	List(dir string) ([]string, error)
	Open(name string) (File, error)
}

// File is a file that is open for reading.
type File interface {
	io.ReaderAt
	io.Closer
}

// ReadOnly returns the reading methods of a file system.
func ReadOnly(fsys vfs.FS) Disk { return readOnly{fsys} }

type readOnly struct{ fsys vfs.FS }

func (r readOnly) ReadFile(name string) ([]byte, error) { return vfs.ReadFile(r.fsys, name) }
func (r readOnly) Exists(name string) (bool, error)     { return vfs.Exists(r.fsys, name) }
func (r readOnly) List(dir string) ([]string, error)    { return storefs.ListDir(r.fsys, dir) }
func (r readOnly) Open(name string) (File, error)       { return r.fsys.Open(name) }

// holdsNoData reports a folder without records, queues or tables, such as a store that was emptied except for its identity file.
func holdsNoData(disk Disk) bool {
	for _, dir := range []string{storefs.DirConsumeQueue, storefs.DirConfig} {
		if names, err := disk.List(dir); err != nil || len(names) > 0 {
			return false
		}
	}
	segments, err := disk.List(storefs.DirCommitLog)
	if err != nil || len(segments) > 1 {
		return false
	}
	// A broker allocates its first segment as soon as it has a role.
	return len(segments) == 0 || isBlank(disk, path.Join(storefs.DirCommitLog, segments[0]))
}

// isBlank reports whether a whole file can be read, and holds only zeros.
func isBlank(disk Disk, name string) bool {
	f, err := disk.Open(name)
	if err != nil {
		return false
	}
	const chunkBytes = 64 << 10
	chunk, blank := make([]byte, chunkBytes), true
	for at := int64(0); blank && err == nil; at += chunkBytes {
		var n int
		n, err = f.ReadAt(chunk, at)
		blank = bytes.Count(chunk[:n], []byte{0}) == n
	}
	return f.Close() == nil && blank && errors.Is(err, io.EOF)
}
