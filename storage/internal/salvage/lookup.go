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

// RecordsAt returns the valid record that the newest cut has kept from a log offset, and those that
// follow it within limit bytes of its end. It returns nil if there is none. A file that cannot be read has none.
func RecordsAt(fsys vfs.FS, at ha.LogOffset, limit int) []byte {
	names, _ := files(fsys) // those that were listed
	for _, name := range slices.Backward(names) {
		f, err := fsys.Open(name)
		if err != nil {
			continue
		}
		found := recordsIn(f, at, limit)
		_ = f.Close() // it was only read
		if len(found) > 0 {
			return found
		}
	}
	return nil
}

var keptCheck = record.Check{MaxRecord: commitlog.MaxSalvage}

func recordsIn(f io.ReaderAt, at ha.LogOffset, limit int) []byte {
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
	position := int64(len(line)+1) + int64(at-head.Offset)
	first := record.Next(read(position, record.BlankHeader), at, keptCheck)
	if first.Kind != record.FoundMore {
		return nil
	}
	kept := read(position, first.Size+limit)
	return kept[:walkRun(kept, at, func(*record.Record) {})]
}

// walkRun visits the consecutive valid records of b, which lies at a log offset, and returns where they end.
//
// A run ends at padding, because a rollback of one file can leave two branches in neighbouring segments.
// It also ends behind a placeholder and behind a record without a property CRC. No later record vouches
// for those: the first may stand for a message that another replica has, and the second may be damaged.
func walkRun(b []byte, at ha.LogOffset, visit func(*record.Record)) (end int) {
	for {
		found := record.Next(b[end:], at+ha.LogOffset(end), keptCheck)
		if found.Kind != record.FoundRecord {
			return end
		}
		visit(&found.Record)
		end += found.Size
		if found.Record.Skipped() || !found.Record.HasPropCRC() {
			return end
		}
	}
}

// Proven returns as much of another replica's kept records as was also in this log, which ends at end.
//
// No epoch says which that is, because a cut keeps none. But two logs that have the same record at one
// offset are equal in front of it. So the last record that this log still shows proves all earlier ones,
// also those of which a bad sector has left nothing.
func Proven(log *commitlog.Reader, kept []byte, at, end ha.LogOffset) []byte {
	own := make([]byte, min(ha.LogOffset(len(kept)), max(end-at, 0)))
	fillReadable(log, own, int64(at), vfs.PageSize)
	proven := ha.LogOffset(0)
	walkRun(kept[:len(own)], at, func(r *record.Record) {
		if shows(own[r.Physical-at:r.End()-at], r) {
			proven = r.End() - at
		}
	})
	return kept[:proven]
}

// shows reports whether bytes that may be damaged were written as a kept record. The property CRC
// covers the whole record, so it is enough that damage has spared either it or the rest.
func shows(own []byte, kept *record.Record) bool {
	crc := len(kept.Raw) - record.CRCTailBytes
	return kept.HasPropCRC() && (bytes.Equal(own[crc:], kept.Raw[crc:]) || bytes.Equal(own[:crc], kept.Raw[:crc]))
}

// fillReadable reads the log from an offset on. Each piece that cannot be read becomes zeros. A piece is a page or a sector.
func fillReadable(log *commitlog.Reader, b []byte, from, pieceBytes int64) {
	for off, stop := from, from+int64(len(b)); off < stop; {
		next := min(stop, log.Log.SegmentEnd(off))
		if log.Fill(b[off-from:next-from], off) != nil {
			next = min(next, off-off%vfs.PageSize+vfs.PageSize)
			fillPage(log, b[off-from:next-from], off, pieceBytes)
		}
		off = next
	}
}

// fillPage is fillReadable within one page.
func fillPage(log *commitlog.Reader, b []byte, off, pieceBytes int64) {
	for len(b) > 0 {
		n := min(int64(len(b)), pieceBytes-off%pieceBytes)
		if log.Fill(b[:n], off) != nil {
			clear(b[:n])
		}
		b, off = b[n:], off+n
	}
}
