package salvage

import (
	"bytes"
	"io"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/record"
	"lockstep/storage/vfs"
)

// maxTitle bounds the first line of a file in which a record is looked up.
const maxTitle = 4 << 10

// RecordAt returns the valid record that the newest cut has kept from a log offset, or nil. A file
// that cannot be read has none.
func RecordAt(fsys vfs.FS, at ha.LogOffset) []byte {
	names, _ := files(fsys) // those that were listed
	for _, name := range slices.Backward(names) {
		f, err := fsys.Open(name)
		if err != nil {
			continue
		}
		found := recordIn(f, at)
		_ = f.Close() // it was only read
		if found != nil {
			return found
		}
	}
	return nil
}

func recordIn(f io.ReaderAt, at ha.LogOffset) []byte {
	read := func(position int64, size int) []byte {
		b := make([]byte, size)
		n, _ := f.ReadAt(b, position) // too few bytes are no record
		return b[:n]
	}
	line, _, whole := bytes.Cut(read(0, maxTitle), []byte{'\n'})
	head, err := decode(Name, line)
	if !whole || err != nil || at < head.Offset {
		return nil
	}
	position, check := int64(len(line)+1)+int64(at-head.Offset), record.Check{MaxRecord: commitlog.MaxSalvage}
	found := record.Next(read(position, record.BlankHeader), at, check)
	if found.Kind == record.FoundMore {
		found = record.Next(read(position, found.Size), at, check)
	}
	if found.Kind != record.FoundRecord {
		return nil
	}
	return found.Record.Raw
}

// Restores reports whether a kept record is the one that damaged was. No epoch says so, because a cut
// keeps none. But the property CRC covers the whole record: damage has spared either it or the rest.
func Restores(kept *record.Record, damaged []byte) bool {
	crc := len(kept.Raw) - record.CRCTailBytes
	return kept.HasPropCRC() && len(damaged) == len(kept.Raw) &&
		(bytes.Equal(damaged[crc:], kept.Raw[crc:]) || bytes.Equal(damaged[:crc], kept.Raw[:crc]))
}
