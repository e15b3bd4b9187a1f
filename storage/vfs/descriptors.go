package vfs

import "errors"

// ErrTooManyFiles marks an operation that found no free file descriptor (EMFILE,
// ENFILE). It says nothing about the disk, and the operation may be repeated.
var ErrTooManyFiles = errors.New("too many open files")

// Limited is an FS whose open files count against a limit of the process.
type Limited interface {
	// FileLimit is how many files the process may have open.
	FileLimit() int
	// AwaitFiles pauses for 50 ms, so that others can close some.
	AwaitFiles()
}
