// Package checkpoint has the files that say how much of a store is durable: Lockstep's floor
// and RocketMQ's checkpoint.
package checkpoint

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"sync"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// The native store checkpoint: 4096 bytes, five longs, as RocketMQ maps its file "checkpoint".
const (
	NativeBytes      = 4096
	posPhysicTime    = 0
	posLogicsTime    = 8
	posIndexTime     = 16
	posMasterFlushed = 24
	posConfirm       = 32
	// posFlushedCopy is Lockstep's addition: MasterFlushed with its bits inverted. It lies in the same sector,
	// and far from the fields that RocketMQ appends.
	posFlushedCopy = 504
	// nativeSlackMillis is how far before its recorded time a native checkpoint is
	// trusted.
	nativeSlackMillis = 3000
)

// Native is what a Java broker reads and writes.
type Native struct {
	PhysicMillis, LogicsMillis, IndexMillis int64
	MasterFlushed, Confirm                  ha.LogOffset
}

// Encode fills b, a block of zeros or of an older checkpoint.
func (c Native) Encode(b []byte) []byte {
	binary.BigEndian.PutUint64(b[posPhysicTime:], uint64(c.PhysicMillis))
	binary.BigEndian.PutUint64(b[posLogicsTime:], uint64(c.LogicsMillis))
	binary.BigEndian.PutUint64(b[posIndexTime:], uint64(c.IndexMillis))
	binary.BigEndian.PutUint64(b[posMasterFlushed:], uint64(c.MasterFlushed))
	binary.BigEndian.PutUint64(b[posConfirm:], uint64(c.Confirm))
	binary.BigEndian.PutUint64(b[posFlushedCopy:], ^uint64(c.MasterFlushed))
	return b
}

// DecodeNative reads what Encode wrote.
func DecodeNative(b []byte) (Native, bool) {
	if len(b) < posConfirm+8 {
		return Native{}, false
	}
	at := func(p int) int64 { return int64(binary.BigEndian.Uint64(b[p:])) }
	return Native{
		PhysicMillis: at(posPhysicTime), LogicsMillis: at(posLogicsTime), IndexMillis: at(posIndexTime),
		MasterFlushed: ha.LogOffset(at(posMasterFlushed)), Confirm: ha.LogOffset(at(posConfirm)),
	}, true
}

// FlushedIsTorn reports a native checkpoint whose MasterFlushed differs from its copy. The file is written in place,
// so a power loss can leave any value there. RocketMQ and releases before 0.11.0 write no copy.
func FlushedIsTorn(b []byte) bool {
	if len(b) < posFlushedCopy+8 {
		return false
	}
	inverted := binary.BigEndian.Uint64(b[posFlushedCopy:])
	return inverted != 0 && ^inverted != binary.BigEndian.Uint64(b[posMasterFlushed:])
}

// Bound is the store time up to which the log and its queues were durable.
func (c Native) Bound() int64 {
	return min(c.PhysicMillis, c.LogicsMillis) - nativeSlackMillis
}

// Floor is Lockstep's own checkpoint: what recovery may believe (rule P5c).
type Floor struct {
	Durable    ha.LogOffset // everything below was synced
	Confirm    ha.LogOffset // a lower bound of the confirm offset
	Dispatched ha.LogOffset // queue entries of everything below were synced
	Anchor     ha.LogOffset // where a record below dispatched starts: recovery reads from it, to see that the log still gets that far
	Begin      ha.LogOffset // the log begins here or earlier: raised before its beginning goes, so that a segment somebody removed is missed
	seq        uint64       // of the write; the higher valid slot counts
}

// The floor file has two slots of one page each, written in turn and synced, so
// that a torn write leaves the other slot whole and a checkpoint costs one
// fsync instead of the two and a directory's of an atomic replacement.
const (
	floorSlot  = 4096
	floorFile  = 2 * floorSlot
	floorMagic = "LSFLOOR2"
	floorBytes = len(floorMagic) + 6*8 + 4
)

func (m Floor) encode() []byte {
	b := make([]byte, 0, floorBytes)
	b = append(b, floorMagic...)
	b = binary.BigEndian.AppendUint64(b, m.seq)
	b = binary.BigEndian.AppendUint64(b, uint64(m.Durable))
	b = binary.BigEndian.AppendUint64(b, uint64(m.Confirm))
	b = binary.BigEndian.AppendUint64(b, uint64(m.Dispatched))
	b = binary.BigEndian.AppendUint64(b, uint64(m.Anchor))
	b = binary.BigEndian.AppendUint64(b, uint64(m.Begin))
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

func decodeFloor(b []byte) (m Floor, ok bool) {
	if len(b) < floorBytes || string(b[:len(floorMagic)]) != floorMagic {
		return m, false
	}
	if crc32.ChecksumIEEE(b[:floorBytes-4]) != binary.BigEndian.Uint32(b[floorBytes-4:]) {
		return m, false
	}
	at := func(i int) uint64 { return binary.BigEndian.Uint64(b[len(floorMagic)+8*i:]) }
	m = Floor{seq: at(0), Durable: ha.LogOffset(at(1)), Confirm: ha.LogOffset(at(2)), Dispatched: ha.LogOffset(at(3)), Anchor: ha.LogOffset(at(4)), Begin: ha.LogOffset(at(5))}
	return m, m.Durable >= 0 && m.Confirm >= 0 && m.Dispatched >= 0 && m.Anchor >= 0 && m.Begin >= 0
}

// CheckFloorSize refuses a floor file that has lost a slot, which may have been the newer one.
func CheckFloorSize(content []byte) error {
	if len(content) < floorFile {
		return fmt.Errorf("%d bytes instead of %d", len(content), floorFile)
	}
	return nil
}

// FloorState is what was found on disk.
type FloorState uint8

// The states.
const (
	FloorAbsent  FloorState = iota // no such file, or none of its slots was ever written
	FloorGood                      // at least one whole slot, none damaged
	FloorDamaged                   // a slot holds bytes that do not check out
)

// ReadFloor reads both slots. A torn slot beside a whole one is what a crash
// leaves and counts as good; a damaged file without any whole slot is rot,
// since the first slot was durable before anything relied on it.
func ReadFloor(fsys vfs.FS) (Floor, FloorState, error) {
	b, err := vfs.ReadFile(fsys, storefs.NameFloor)
	if errors.Is(err, fs.ErrNotExist) {
		return Floor{}, FloorAbsent, nil
	}
	if err != nil {
		return Floor{}, FloorAbsent, fmt.Errorf("read %s: %w", storefs.NameFloor, err)
	}
	best, state := DecodeSlots(b)
	return best, state, nil
}

// Newest is the newer whole slot of a floor file's content, or the zero floor.
func Newest(content []byte) Floor {
	best, _ := DecodeSlots(content)
	return best
}

// DecodeSlots is ReadFloor for the content of a floor file.
func DecodeSlots(b []byte) (Floor, FloorState) {
	var best Floor
	state := FloorAbsent
	for i := range 2 {
		if len(b) < i*floorSlot+floorBytes {
			break
		}
		slot := b[i*floorSlot : i*floorSlot+floorBytes]
		m, ok := decodeFloor(slot)
		switch {
		case ok && (state != FloorGood || m.seq > best.seq):
			best, state = m, FloorGood
		case !ok && state == FloorAbsent && !storefs.AllZero(slot):
			state = FloorDamaged
		}
	}
	return best, state
}

// FloorWriter writes the slots in turn. It is used under the store's meta lock,
// except for Raise: a sync of the log must not wait for that of many queues.
type FloorWriter struct {
	mu   sync.Mutex
	file vfs.File
	last Floor
	// raised is the offset of the last Raise. A mark that was read before it must not take it back.
	raised ha.LogOffset
}

// OpenFloor opens or creates the floor file, so that its name is durable and its
// first slot says mark.
func OpenFloor(fsys vfs.FS, mark Floor) (*FloorWriter, error) {
	w := &FloorWriter{last: mark}
	f, err := fsys.Open(storefs.NameFloor)
	if errors.Is(err, fs.ErrNotExist) {
		// The first mark goes in atomically: a floor file always has a whole slot.
		b := make([]byte, floorFile)
		copy(b, mark.encode())
		if err = vfs.WriteAtomic(fsys, storefs.NameFloor, b); err == nil {
			f, err = fsys.Open(storefs.NameFloor)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", storefs.NameFloor, storefs.MapDisk(err))
	}
	w.file = f
	return w, nil
}

// Mark is what was written last.
func (w *FloorWriter) Mark() Floor {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last
}

// Write makes the mark durable.
func (w *FloorWriter) Write(m Floor) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.write(m)
}

// Raise makes durable that the log is synced up to off. Only Lower takes that back.
func (w *FloorWriter) Raise(off ha.LogOffset) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.raised = off
	return w.write(w.last)
}

// Lower makes durable that the log is cut at off.
func (w *FloorWriter) Lower(off ha.LogOffset, segment int64) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.raised = 0
	return w.write(w.last.Lowered(off, segment))
}

func (w *FloorWriter) write(m Floor) error {
	m.Durable, m.seq = max(m.Durable, w.raised), w.last.seq+1
	if _, err := w.file.WriteAt(m.encode(), int64(m.seq%2)*floorSlot); err != nil {
		return fmt.Errorf("write %s: %w", storefs.NameFloor, storefs.MapDisk(err))
	}
	if err := w.file.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", storefs.NameFloor, err)
	}
	w.last = m
	return nil
}

// Close closes the file.
func (w *FloorWriter) Close() error { return w.file.Close() }

// LowerFloor brings the persisted floor to at or below, without a store.
func LowerFloor(fsys vfs.FS, at ha.LogOffset, segment int64) error {
	m, state, err := ReadFloor(fsys)
	if err != nil || state != FloorGood {
		return err
	}
	return ReplaceFloor(fsys, m.Lowered(at, segment))
}

// ReplaceFloor writes a changed mark that ReadFloor has returned, without a store.
func ReplaceFloor(fsys vfs.FS, m Floor) error {
	w, err := OpenFloor(fsys, m)
	if err != nil {
		return err
	}
	return errors.Join(w.Write(m), w.Close())
}

// Lowered is the mark of a log that was cut at off.
func (m Floor) Lowered(off ha.LogOffset, segment int64) Floor {
	if off < m.Dispatched {
		m.Anchor = commitlog.SegmentBefore(off, segment)
	}
	m.Durable, m.Confirm, m.Dispatched = min(m.Durable, off), min(m.Confirm, off), min(m.Dispatched, off)
	return m
}
