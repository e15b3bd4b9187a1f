package identity

import (
	"errors"
	"io/fs"

	"lockstep/storage/internal/sidefile"
)

// ClassicRole is the role that a store last had in classic mode. It is empty once the
// store has joined a group in controller mode.
type ClassicRole string

// The roles of classic mode.
const (
	ClassicMaster ClassicRole = "master"
	ClassicSlave  ClassicRole = "slave"
)

// Encode returns the content of NameClassicRole.
func (c ClassicRole) Encode() []byte {
	return sidefile.Encode("classic", sidefile.Field("role", string(c)))
}

// ClassicRoleOf returns the role that a read of its file shows. A file that cannot be read counts as a slave's, which
// may do less.
func ClassicRoleOf(b []byte, err error) ClassicRole {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ""
	case err == nil && string(b) == string(ClassicMaster.Encode()):
		return ClassicMaster
	}
	return ClassicSlave
}
