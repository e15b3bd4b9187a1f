package consumequeue

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/varint"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// NameQueues is the side file that lists every consume queue and where its synced
// units end, written after they were synced. A start takes the bounds from it. It lets recovery notice a queue
// that is missing or short, which the native layout cannot tell from one that
// never had more, and it vouches for units whose records have expired and can
// no longer be asked: a queue without any other would forget its next offset.
// It is lowered before the log is cut and renewed before the log's beginning
// goes, so that it is right whenever it is there.
const NameQueues = storefs.DirLockstep + "/queues"

const queueListMagic = "LSQUEUE1"

// List is the decoded side file.
type List struct {
	Dispatched ha.LogOffset  // units of everything below were synced
	LogMin     ha.LogOffset  // where the log began
	Queues     []QueueBounds // Max: behind the last unit of a record below dispatched
}

// Encode returns the content of the side file.
func (l List) Encode() []byte {
	b := append(make([]byte, 0, 32+len(l.Queues)*40), queueListMagic...)
	b = binary.AppendUvarint(b, uint64(l.Dispatched))
	b = binary.AppendUvarint(b, uint64(l.LogMin))
	b = binary.AppendUvarint(b, uint64(len(l.Queues)))
	for _, q := range l.Queues {
		b = binary.AppendUvarint(b, uint64(len(q.Topic)))
		b = append(b, q.Topic...)
		b = binary.AppendUvarint(b, uint64(q.Queue))
		b = binary.AppendUvarint(b, uint64(q.Min))
		b = binary.AppendUvarint(b, uint64(q.Max))
	}
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

// DecodeList reads what Encode wrote.
func DecodeList(b []byte) (List, error) {
	var l List
	n := len(b) - 4
	if n < len(queueListMagic) || string(b[:len(queueListMagic)]) != queueListMagic ||
		crc32.ChecksumIEEE(b[:n]) != binary.BigEndian.Uint32(b[n:]) {
		return l, errors.New("title or checksum differs")
	}
	d := varint.Reader{Rest: b[len(queueListMagic):n]}
	l.Dispatched = ha.LogOffset(d.Uint(1<<63 - 1))
	l.LogMin = ha.LogOffset(d.Uint(1<<63 - 1))
	count := d.Uint(MaxQueues)
	for i := uint64(0); i < count && d.Err == nil; i++ {
		q := QueueBounds{Topic: string(d.Bytes(record.MaxTopic))}
		q.Queue = int32(d.Uint(1<<31 - 1))
		q.Min = int64(d.Uint(MaxOffset))
		q.Max = int64(d.Uint(MaxOffset))
		l.Queues = append(l.Queues, q)
	}
	if d.Err != nil {
		return List{}, d.Err
	}
	return l, nil
}

// ReadList returns the list; found is false when there is none or when it
// is damaged, because it is derived data.
func ReadList(fsys vfs.FS) (l List, found bool, err error) {
	b, err := vfs.ReadFile(fsys, NameQueues)
	if errors.Is(err, fs.ErrNotExist) {
		return List{}, false, nil
	}
	if err != nil {
		return List{}, false, fmt.Errorf("read %s: %w", NameQueues, err)
	}
	l, bad := DecodeList(b)
	return l, bad == nil, nil
}

// Lowered is the list of a store whose log is to be cut at off. ok is false when
// the queues on disk do not tell: without a list the whole log is dispatched
// again.
func (l List) Lowered(queues *Set, off ha.LogOffset) (low List, ok bool) {
	low = List{Dispatched: off, LogMin: l.LogMin, Queues: slices.Clone(l.Queues)}
	for i := range low.Queues {
		b := &low.Queues[i]
		q := queues.Lookup(b.Topic, b.Queue)
		if b.Min == b.Max {
			continue
		}
		if q == nil {
			return low, false
		}
		end, ok := q.endBefore(*b, off)
		if !ok {
			return low, false
		}
		b.Min, b.Max = min(b.Min, end), end
	}
	return low, true
}

// endBefore returns the offset behind the listed units whose records lie below off.
func (q *Queue) endBefore(b QueueBounds, off ha.LogOffset) (end int64, ok bool) {
	q.mu.Lock()
	lo, known, through := max(b.Min, q.min), q.unopened || len(q.files) > 0, q.through
	if len(q.files) > 0 {
		lo = max(lo, q.files[0]/UnitBytes)
	}
	below := q.unopened && through <= int64(off)
	q.mu.Unlock()
	if !known || below || lo >= b.Max { // what has expired lies below any cut
		return b.Max, known
	}
	end, err := q.search(lo, b.Max, func(u Unit) bool { return u.before(int64(off)) })
	if err != nil || end == b.Max {
		return end, err == nil
	}
	u, err := q.UnitAt(end)
	return end, err == nil && u.Size > 0 // a lost unit ends a search too
}

// Raise makes l the list of a log that retention has let begin at logMin, and reports whether it changed.
func (l *List) Raise(queues *Set, logMin ha.LogOffset) bool {
	if logMin <= l.LogMin || logMin > l.Dispatched {
		return false
	}
	l.LogMin = logMin
	for i := range l.Queues {
		b := &l.Queues[i]
		if q := queues.Lookup(b.Topic, b.Queue); q != nil {
			lo, _ := q.Bounds()
			b.Min = min(max(b.Min, lo), b.Max)
		}
	}
	return true
}

// LowerList makes durable that no queue is listed beyond log offset off.
// A list that cannot be lowered, as on a full disk, is removed.
func LowerList(fsys vfs.FS, queues *Set, off ha.LogOffset) error {
	l, found, err := ReadList(fsys)
	if err != nil || found && l.Dispatched <= off {
		return err
	}
	if found {
		if low, ok := l.Lowered(queues, off); ok && vfs.WriteAtomic(fsys, NameQueues, low.Encode()) == nil {
			return nil
		}
	}
	return storefs.RemoveDurably(fsys, NameQueues)
}

// prover says whether a unit is one of those that were synced.
type prover func(off int64, u Unit) bool

// Trust is what recovery believes of a queue that it has not looked into.
type Trust struct {
	Dispatched int64  // units of records below were synced
	LogMin     int64  // where the log begins
	End        int64  // no unit from this queue offset on was synced; maxQueueOffset when nobody knows
	Proves     prover // after a crash; nil: every unit of a record below dispatched is good
}

// SettleAll settles every queue, and makes the removal of files durable.
func (s *Set) SettleAll(trustOf func(*Queue) Trust, drop bool) error {
	queues := s.Snapshot()
	s.dirty = s.dirty || len(queues) > 0
	shrunk := make([]string, len(queues))
	err := vfs.Each(s.fsys, len(queues), func(i int) error {
		q, files := queues[i], len(queues[i].files)
		err := q.Settle(trustOf(q), drop)
		if len(q.files) < files {
			shrunk[i] = q.dir
		}
		return err
	})
	if err != nil {
		return err
	}
	return vfs.SyncAll(s.fsys, nil, slices.DeleteFunc(shrunk, func(dir string) bool { return dir == "" }))
}

// Settle finds out where a queue ends. After a crash there can be anything behind
// its last synced unit: lost pages of zeros in front of whole ones, stale units
// of a cut that was lost, sectors with a mixture that looks like a unit. A search
// among them ends anywhere, so that the last unit has to prove itself. In front
// of a synced unit all are synced. What is behind it may be dropped.
func (q *Queue) Settle(t Trust, drop bool) error {
	q.ceiling = storefs.LogOff(t.Dispatched)
	if err := q.wholeFiles(); err != nil {
		return err
	}
	if len(q.files) == 0 {
		return nil
	}
	if t.End == MaxOffset { // another broker, or a recovery that did not finish, may have left units unsynced
		q.dirty, q.newNames = slices.Clone(q.files), true
	}
	perFile := q.set.fileBytes / UnitBytes
	first, last := q.files[0]/UnitBytes, q.files[len(q.files)-1]/UnitBytes+perFile
	end, err := q.search(first, min(last, max(first, t.End)), func(u Unit) bool { return u.EndsBy(t.Dispatched) })
	if err != nil {
		return err
	}
	if t.Proves != nil {
		if end, err = q.walkBack(first, end, t.Proves); err != nil {
			return err
		}
	}
	if end == first {
		end = min(first, t.End) // files of which nothing was synced do not tell an offset
	}
	q.listed = listedEnd{end, t.Dispatched}
	if err := q.adopt(first, end, t.LogMin); err != nil || !drop {
		return err
	}
	// Names that only a cache holds look like any other: the next sync covers them.
	q.newNames = true
	return q.clearBehind(end * UnitBytes)
}

// adopt makes [first, end) the queue's units, and those of records that the log
// still holds its offsets. When the last record has expired all have, whatever
// their units say: nothing is known of them, and nothing of them is served.
func (q *Queue) adopt(first, end, logMin int64) error {
	q.min, q.max, q.through = end, end, 0
	if end <= first {
		return nil
	}
	u, err := q.UnitAt(end - 1)
	if err != nil {
		return err
	}
	q.through = u.Log
	if u.Message() {
		q.through += int64(u.Size)
	}
	if u.before(logMin) {
		q.through = min(q.through, logMin) // no record crosses a segment's start
		return nil
	}
	q.min, err = q.search(first, end, func(u Unit) bool { return u.before(logMin) })
	return err
}

// walkBack returns the offset behind the last unit in [lo, hi) that proves
// itself.
func (q *Queue) walkBack(lo, hi int64, proves prover) (int64, error) {
	for ; hi > lo; hi-- {
		u, err := q.UnitAt(hi - 1)
		if err != nil {
			return 0, err
		}
		if proves(hi-1, u) {
			break
		}
	}
	return hi, nil
}

// wholeFiles completes a last file that a crash left short and gives up the
// files behind a short one.
func (q *Queue) wholeFiles() error {
	for i, base := range q.files {
		h, err := q.set.handles.get(q.fileName(base), false, 0)
		if err != nil {
			return err
		}
		size, err := h.file.Size()
		if err == nil && size < q.set.fileBytes {
			err = h.file.Truncate(q.set.fileBytes)
			q.files = q.files[:i+1]
		}
		if err != nil {
			err = fmt.Errorf("complete %s: %w", h.name, err)
		}
		if err = errors.Join(err, q.set.handles.put(h)); err != nil {
			return err
		}
		if i >= len(q.files)-1 {
			break
		}
	}
	return nil
}

// LastQueued is the log offset behind the newest record that any queue of a
// cleanly stopped Java broker shows.
func (s *Set) LastQueued(logMin, end int64) (int64, error) {
	through := logMin
	for _, q := range s.Snapshot() {
		if err := q.Settle(Trust{Dispatched: end, LogMin: logMin, End: MaxOffset}, false); err != nil {
			return 0, err
		}
		through = max(through, min(q.through, end))
	}
	return through, nil
}

// DropAll removes the expired units that a log leaves when it is truncated to its
// start. The queues go on at later offsets, and their files may have no gap.
func (s *Set) DropAll() error {
	if err := s.OpenAll(); err != nil {
		return err
	}
	queues := s.Snapshot()
	if len(queues) == 0 {
		return nil
	}
	if err := storefs.RemoveDurably(s.fsys, NameQueues); err != nil {
		return err
	}
	for _, q := range queues {
		var err error
		q.mu.Lock()
		if len(q.files) > 0 {
			err = q.Restart()
		}
		q.min, q.max, q.through, q.listed = 0, 0, 0, listedEnd{}
		q.mu.Unlock()
		if err != nil {
			return err
		}
	}
	return nil
}
