package namesrv

import (
	"errors"
	"io/fs"

	"lockstep/storage"
	"lockstep/storage/vfs"
)

// JournalSuffix follows the name of the KV file in the name of its journal.
const JournalSuffix = ".journal"

// ErrSaveWhole is the result of a write to the journal that needs a save of the whole file in its place.
var ErrSaveWhole = errors.New("the journal cannot be continued")

// Disk performs a name server's disk operations for its host, one at a time. It is no part of the machine.
// Each is a storage.OpSave. With the Name JournalSuffix, it writes Blob to the journal at Off. Otherwise it replaces the KV file.
type Disk struct {
	FS   vfs.FS
	Name string // of the KV file, in the root of FS

	saved bool // the last save of the KV file has succeeded
}

// Do performs one operation.
func (d *Disk) Do(r *storage.Result) {
	if r.Op.Name != JournalSuffix {
		r.Err = d.replace(r.Op.Blob)
		d.saved = r.Err == nil
		return
	}
	r.Err = nil
	if !d.saved {
		r.Err = ErrSaveWhole
	} else if err := d.extendJournal(r.Op.Blob, int64(r.Op.Off)); err != nil {
		r.Err = errors.Join(ErrSaveWhole, err)
	}
}

// replace also removes the journal, which would count again if the file ever got its old content back.
func (d *Disk) replace(content []byte) error {
	if err := vfs.WriteAtomic(d.FS, d.Name, content); err != nil {
		return err
	}
	switch err := d.FS.Remove(d.Name + JournalSuffix); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return d.FS.SyncDir(".")
}

func (d *Disk) extendJournal(lines []byte, at int64) error {
	if at == 0 {
		return vfs.WriteAtomic(d.FS, d.Name+JournalSuffix, lines)
	}
	f, err := d.FS.Open(d.Name + JournalSuffix)
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(lines, at); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}
