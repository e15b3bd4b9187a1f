package storage

import (
	"errors"
	"io/fs"

	"lockstep/storage/vfs"
)

// NameClassicRole is the file that holds a store's ClassicRole.
const NameClassicRole = dirLockstep + "/classic"

// ClassicRole is the role that a store last had in classic mode. It is empty once the
// store has joined a group in controller mode.
type ClassicRole string

// The roles of classic mode.
const (
	ClassicMaster ClassicRole = "master"
	ClassicSlave  ClassicRole = "slave"
)

// Encode returns the content of NameClassicRole.
func (c ClassicRole) Encode() []byte { return encodeSide("classic", field("role", string(c))) }

// loadClassicRole reads the role. A file that cannot be read counts as a slave's, which
// may do less.
func loadClassicRole(fsys vfs.FS) ClassicRole {
	b, err := vfs.ReadFile(fsys, NameClassicRole)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ""
	case err == nil && string(b) == string(ClassicMaster.Encode()):
		return ClassicMaster
	}
	return ClassicSlave
}
