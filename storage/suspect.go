package storage

import (
	"fmt"

	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/survey"
	"lockstep/storage/vfs"
)

// maxSuspectReason bounds the reason in a suspect mark, in bytes.
const maxSuspectReason = 1 << 10

// markSuspect leaves the suspect mark with its reason: the store is not
// promotable until it was verified in full or rebuilt (DESIGN 4).
func markSuspect(fsys vfs.FS, reason string) error {
	reason = reason[:min(len(reason), maxSuspectReason)]
	if err := vfs.WriteAtomic(fsys, storefs.NameSuspect, sidefile.Encode("suspect", sidefile.Field("reason", reason))); err != nil {
		return fmt.Errorf("write %s: %w", storefs.NameSuspect, storefs.MapDisk(err))
	}
	return nil
}

// readMark returns the reason in a mark file: "" when there is no mark. A mark
// that cannot be read still is a mark.
func readMark(fsys vfs.FS, name, kind string) string {
	return survey.Mark(survey.ReadOnly(fsys), name, kind)
}
