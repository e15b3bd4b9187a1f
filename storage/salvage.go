package storage

import (
	"lockstep/storage/internal/identity"
	"lockstep/storage/internal/salvage"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// NameSalvaged is the file that keeps the bytes of the newest cut of the log.
const NameSalvaged = salvage.Name

type (
	// Salvaged says what a cut has kept aside.
	Salvaged = salvage.Kept
	// SalvagedFile holds the bytes of one cut.
	SalvagedFile = salvage.File
)

// EachSalvaged calls visit for each cut that the store in fsys has kept, oldest first, until
// it returns an error. A broker may be running on the store.
func EachSalvaged(fsys vfs.FS, visit func(*SalvagedFile) error) error {
	return salvage.Each(fsys, visit)
}

// GroupOf returns the brokerName of the store in fsys, "" when that cannot be read.
func GroupOf(fsys vfs.FS) string {
	text, _ := vfs.ReadFile(fsys, storefs.NameStore)
	_, _, group, _ := identity.DecodeStoreFile(text)
	return group
}
