package sim

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"lockstep/storage/vfs"
)

// RotByte applies a DiskRot whose Text is "FILE@OFFSET", and reports whether f is one.
// It flips a bit of that byte and drops the cached page, so the next read sees it. The
// same fault a second time restores the byte. A DiskBad spoils that byte's sector instead.
func RotByte(disk *vfs.Mem, f *Fault) bool {
	at := strings.LastIndex(f.Text, "@") // the name may have one too
	if at < 0 || f.Kind != DiskRot && f.Kind != DiskBad {
		return false
	}
	if err := flipBit(disk, f.Kind, f.Text[:at], f.Text[at+1:]); err != nil {
		f.Refused = err.Error()
	}
	return true
}

func flipBit(disk *vfs.Mem, kind FaultKind, name, offset string) error {
	pos, err := strconv.ParseInt(offset, 10, 64)
	if err != nil || pos < 0 {
		return fmt.Errorf("%q is no byte offset: write FILE@OFFSET", offset)
	}
	file, err := disk.Open(name)
	if err != nil {
		return err
	}
	if kind == DiskBad {
		err = disk.BadSector(name, pos)
	} else {
		err = disk.Rot(name, pos, 1)
	}
	return errors.Join(err, file.DropCache(pos-pos%vfs.PageSize, vfs.PageSize), file.Close())
}
