package keyindex

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
)

const (
	directorySuffix = ".runs"
	directoryMagic  = "LSKEYD01"
	// The header is a fixed part, the list of runs, and a checksum.
	directoryFixedBytes = 24
	listedRunBytes      = 20
	// maxListedRuns keeps a directory's keys within 32 bits, and its file below 4.4 GB.
	maxListedRuns = 1024
)

// directory is an immutable file that says which of several runs have a hash. An entry's position is an index of runs.
//
// The keys of a range of the log never change, so a directory stays right if one of its runs expires or is built again.
// It says nothing about a run that has other bounds than those listed.
type directory struct {
	hashTable
	runs []listedRun // ascending and disjoint; at least one
	// last and fingerprint are those of its last run.
	last        int64
	fingerprint uint32
}

type listedRun struct {
	from, to int64
	keys     uint32
}

func (r *keyRun) listed() listedRun { return listedRun{r.from, r.to, r.keys} }

// newDirectory describes the file for some runs, of which last is the last.
func newDirectory(runs []listedRun, last int64, fingerprint uint32) *directory {
	d := &directory{runs: runs, last: last, fingerprint: fingerprint}
	header := d.header()
	d.hashTable = directoryTable(runs[0].from)
	d.start = int64(len(header))
	d.seed = binary.BigEndian.Uint32(header[len(header)-crc32.Size:])
	for _, r := range runs {
		d.keys += r.keys
	}
	return d
}

func directoryTable(from int64) hashTable {
	return hashTable{file: storefs.SegmentName(Dir, from) + directorySuffix, log: from, mirrored: true}
}

func parseDirectoryName(name string) (from int64, ok bool) {
	base, hasSuffix := strings.CutSuffix(name, directorySuffix)
	from, ok = storefs.ParseSegmentName(base)
	return from, ok && hasSuffix
}

func (d *directory) from() int64 { return d.runs[0].from }

func (d *directory) to() int64 { return d.runs[len(d.runs)-1].to }

// lastRun has what shows that the log is the one of which the directory was made.
func (d *directory) lastRun() *keyRun {
	return &keyRun{to: d.to(), last: d.last, fingerprint: d.fingerprint}
}

// indexOf finds a run in the list.
func (d *directory) indexOf(run *keyRun) (i int, listed bool) {
	i = d.before(run.from)
	return i, i < len(d.runs) && d.runs[i] == run.listed()
}

// before counts the runs that begin before a log offset.
func (d *directory) before(offset int64) int {
	n, _ := slices.BinarySearchFunc(d.runs, offset, func(r listedRun, offset int64) int { return cmp.Compare(r.from, offset) })
	return n
}

func (d *directory) header() []byte {
	h := binary.BigEndian.AppendUint64([]byte(directoryMagic), uint64(d.last))
	h = binary.BigEndian.AppendUint32(h, d.fingerprint)
	h = binary.BigEndian.AppendUint32(h, uint32(len(d.runs)))
	for _, r := range d.runs {
		h = binary.BigEndian.AppendUint64(h, uint64(r.from))
		h = binary.BigEndian.AppendUint64(h, uint64(r.to))
		h = binary.BigEndian.AppendUint32(h, r.keys)
	}
	return binary.BigEndian.AppendUint32(h, crc32.Checksum(h, castagnoli))
}

// readDirectory reads the header of the file that is named for a log offset.
func readDirectory(f io.ReaderAt, from int64) (*directory, error) {
	t := directoryTable(from)
	h, err := t.readBytes(f, 0, directoryFixedBytes)
	if err != nil {
		return nil, err
	}
	count := int64(binary.BigEndian.Uint32(h[20:]))
	if string(h[:8]) != directoryMagic || count == 0 || count > maxListedRuns {
		return nil, t.damagedAt(0, "header does not describe this file")
	}
	end := directoryFixedBytes + count*listedRunBytes
	if h, err = t.readBytes(f, 0, end+crc32.Size); err != nil {
		return nil, err
	}
	if crc32.Checksum(h[:end], castagnoli) != binary.BigEndian.Uint32(h[end:]) {
		return nil, t.damagedAt(0, "header checksum differs")
	}
	var runs []listedRun
	covered, sound := from, true
	for b := range slices.Chunk(h[directoryFixedBytes:end], listedRunBytes) {
		r := listedRun{int64(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[8:])), binary.BigEndian.Uint32(b[16:])}
		sound = sound && covered <= r.from && r.from < r.to && r.keys <= maxRunKeys+record.MaxProperties
		runs, covered = append(runs, r), r.to
	}
	last := int64(binary.BigEndian.Uint64(h[8:]))
	if !sound || runs[0].from != from || last < runs[count-1].from || last >= covered {
		return nil, t.damagedAt(0, "header does not describe this file")
	}
	return newDirectory(runs, last, binary.BigEndian.Uint32(h[16:])), nil
}

// verifyDirectory reads the header and every bucket.
func verifyDirectory(f io.ReaderAt, from int64) error {
	d, err := readDirectory(f, from)
	if err != nil {
		return err
	}
	return d.verifySlots(f, 0, d.buckets())
}

// directoryAt returns the directory whose range has a log offset, or nil.
func (x *Index) directoryAt(offset int64) *directory {
	i, _ := slices.BinarySearchFunc(x.directories, offset, func(d *directory, offset int64) int { return cmp.Compare(d.to()-1, offset) })
	if i == len(x.directories) || x.directories[i].from() > offset {
		return nil
	}
	return x.directories[i]
}

// loadDirectory keeps a directory that matches the log. Calls come in the order of the log.
func (x *Index) loadDirectory(from int64) bool {
	if x.directoryAt(from) != nil {
		return false // a merge has replaced it
	}
	var d *directory
	t := directoryTable(from)
	err := t.withFile(x.fsys, func(f io.ReaderAt) (err error) {
		d, err = readDirectory(f, from)
		return err
	})
	if err != nil || !x.matchesLog(d.lastRun()) {
		return false
	}
	x.directories = append(x.directories, d)
	return true
}

// dropDirectory leaves its runs to be searched one by one, until they are merged again.
func (x *Index) dropDirectory(d *directory) {
	x.abandonMerge()          // it may read this one
	_ = x.fsys.Remove(d.file) // a file that stays is replaced, or judged again by load
	x.directories = slices.DeleteFunc(x.directories, func(other *directory) bool { return other == d })
}

// scrubDirectory verifies the share of a directory that falls to one of its runs, and drops a damaged one.
func (x *Index) scrubDirectory(run *keyRun, dropped func(file string)) {
	d := x.directoryAt(run.from)
	if d == nil {
		return
	}
	lo, _, _ := x.reader.Log.Bounds()
	expired := d.before(lo)
	share := func(i int) uint32 { return uint32(int64(d.buckets()) * int64(i-expired) / int64(len(d.runs)-expired)) }
	i, listed := d.indexOf(run)
	if !listed || i < expired {
		return
	}
	err := d.withDevice(x.fsys, func(f io.ReaderAt) error {
		if _, err := readDirectory(f, d.from()); err != nil {
			return err
		}
		return d.verifySlots(f, share(i), share(i+1))
	})
	if isLost(err) {
		x.dropDirectory(d)
		dropped(d.file)
	}
}
