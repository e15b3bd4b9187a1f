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
// same fault a second time restores the byte.
func RotByte(disk *vfs.Mem, f *Fault) bool {
	name, offset, ok := strings.Cut(f.Text, "@")
	if !ok || f.Kind != DiskRot {
		return false
	}
	if err := flipBit(disk, name, offset); err != nil {
		f.Refused = err.Error()
	}
	return true
}

func flipBit(disk *vfs.Mem, name, offset string) error {
	pos, err := strconv.ParseInt(offset, 10, 64)
	if err != nil || pos < 0 {
		return fmt.Errorf("%q is no byte offset: write FILE@OFFSET", offset)
	}
	file, err := disk.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(disk.Rot(name, pos, 1), file.DropCache(pos-pos%vfs.PageSize, vfs.PageSize), file.Close())
}
