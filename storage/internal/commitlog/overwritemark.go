package commitlog

import (
	"errors"

	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// NameOverwriting exists while a repair or a skip may be in the page cache alone. After a crash of the
// process, those bytes would pass for durable, because they lie below the floor (R2).
//
// The mark is not synced: it need only last as long as that cache. Its errors are ignored, so that a full
// disk blocks no repair. The system then writes the pages back in its own time.
const NameOverwriting = storefs.DirLockstep + "/overwriting"

func (l *Log) markOverwrite() {
	if f, err := l.fsys.Create(NameOverwriting); err == nil {
		_ = f.Close()
	}
}

// syncOverwrite makes the overwritten bytes durable, and removes their mark.
func (l *Log) syncOverwrite() error {
	err := l.Sync()
	if err == nil {
		_ = l.fsys.Remove(NameOverwriting)
	}
	return err
}

// FinishOverwrite syncs every segment if an overwrite was interrupted. It also drops their cache, which
// after a failed sync holds pages that the device never got. Only recovery may call it.
func (l *Log) FinishOverwrite() error {
	if marked, _ := vfs.Exists(l.fsys, NameOverwriting); !marked {
		return nil
	}
	err := l.EachFile(0, func(f vfs.File) error { return errors.Join(f.Sync(), f.DropCache(0, l.size)) })
	if err == nil {
		_ = l.fsys.Remove(NameOverwriting)
	}
	return storefs.MapDisk(err)
}
