// Package openfail decides whether a daemon whose store did not open is started again. Real
// daemons and simulated ones share it.
package openfail

import (
	"errors"

	"lockstep/node"
	"lockstep/storage"
	"lockstep/storage/raftstore"
	"lockstep/storage/vfs"
)

// Error is the failure to open a store.
type Error struct{ Cause error }

// Error is the text of the cause.
func (e Error) Error() string { return e.Cause.Error() }

// Unwrap returns the cause.
func (e Error) Unwrap() error { return e.Cause }

// ExitCode asks for a restart only where that helps: against a full disk, an I/O error, or a
// store that is to be set aside.
func (e Error) ExitCode() int {
	switch {
	case errors.Is(e, storage.ErrFailed):
		return node.ExitSuspect
	case errors.Is(e, storage.ErrDiskFull), errors.Is(e, vfs.ErrIO), errors.Is(e, vfs.ErrNoSpace), errors.Is(e, raftstore.ErrRestart):
		return node.ExitFailed
	}
	return node.ExitRefused
}
