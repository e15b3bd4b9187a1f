package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io"

	"lockstep/internal/ha"
	"lockstep/storage/vfs"
)

// maxOfflineSegments bounds the distance between the first and the last segment.
const maxOfflineSegments = 1 << 20

// Offline is a store that no broker runs on. Opening it takes the lock and recovers nothing:
// the log, the identity and the clean-stop mark stay as they are.
type Offline struct {
	fsys   vfs.FS
	lock   io.Closer
	reader *logReader
	clean  bool
	synced int64 // the log is known to reach this far
	queued int64 // consume queues are known to be complete below
	// queueFileBytes is 0 to take the size from the existing files.
	queueFileBytes int64
}

// OpenOffline opens a store of Lockstep or RocketMQ. queueFileBytes is its
// mappedFileSizeConsumeQueue, or 0 to detect it. The error matches ErrInUse while a broker runs.
func OpenOffline(fsys vfs.FS, queueFileBytes int64) (*Offline, error) {
	if n := queueFileBytes; n != 0 && !validQueueFileSize(n) {
		return nil, fmt.Errorf("%w: consume queue file size %d: want 160 to 2000000000 bytes, a multiple of 20", ErrInvalid, n)
	}
	if _, err := fsys.List(dirCommitLog); err != nil {
		return nil, fmt.Errorf("no broker store, give a broker's storePathRootDir: %w", err)
	}
	lock, err := fsys.Lock(nameLock)
	if errors.Is(err, vfs.ErrLocked) {
		return nil, fmt.Errorf("%w: stop the broker first", ErrInUse)
	}
	if err != nil {
		return nil, err
	}
	o := &Offline{fsys: fsys, lock: lock, queueFileBytes: queueFileBytes,
		reader: &logReader{log: &commitLog{fsys: fsys, maxOpen: minOpenFiles}}}
	if err := errors.Join(o.loadMarks(), o.loadLog()); err != nil {
		return nil, errors.Join(err, o.Close())
	}
	return o, nil
}

// Close releases the store.
func (o *Offline) Close() error { return errors.Join(o.reader.log.close(), o.lock.Close()) }

// loadMarks reads what the last broker said of the store. Verify reports damaged marks.
func (o *Offline) loadMarks() error {
	running, errAbort := vfs.Exists(o.fsys, nameAbort)
	floor, state, errFloor := readFloor(o.fsys)
	list, _, errList := readQueueList(o.fsys)
	o.clean, o.synced, o.queued = !running, int64(floor.floor), int64(max(floor.dispatched, list.dispatched))
	if o.clean && state == floorAbsent { // RocketMQ's
		o.queued = maxQueueOffset
	}
	text, _ := vfs.ReadFile(o.fsys, nameStore)
	if owner, _, _, err := decodeStoreFile(text); err == nil {
		// RocketMQ may have written behind the floor, without a property checksum.
		o.reader.log.size, o.reader.strict, o.reader.others = owner.segment, floor.floor > 0, floor.floor
		o.reader.crcFrom.Store(int64(owner.crcFrom))
	}
	o.reader.log.min = -1
	if state == floorGood {
		o.reader.log.min = int64(floor.begin)
	}
	return errors.Join(errAbort, errFloor, errList)
}

// loadLog lists the segments that should exist. A read reports one that is missing or short.
func (o *Offline) loadLog() error {
	names, err := listDir(o.fsys, dirCommitLog)
	if err != nil {
		return err
	}
	log, largest, last := o.reader.log, int64(MinSegment), int64(-1)
	for _, name := range names {
		if base, ok := parseSegmentName(name); ok {
			info, err := o.fsys.Stat(dirCommitLog + "/" + name)
			if err != nil {
				return err
			}
			if log.min < 0 || base < log.min {
				log.min = base
			}
			largest, last = max(largest, info.Size()), base
		}
	}
	log.size, log.min, last = cmp.Or(log.size, largest), max(log.min, 0), max(last, o.synced-1)
	if log.min%log.size != 0 || (last-log.min)/log.size > maxOfflineSegments {
		return fmt.Errorf("%w: the names in %s do not fit segments of %d bytes: move foreign files away", ErrForeignStore, dirCommitLog, log.size)
	}
	for log.end = log.min; log.end <= last; log.end += log.size {
		log.segs = append(log.segs, &segment{base: log.end})
	}
	o.reader.limit = storedLimit(log.size, 0)
	return nil
}

func validQueueFileSize(n int64) bool {
	return n%queueUnit == 0 && n >= minQueueUnits*queueUnit && n <= MaxQueueUnits*queueUnit
}

// loadQueues opens the consume queues. Each holds every unit that its files have room for.
func (o *Offline) loadQueues() (*queueSet, error) {
	size := cmp.Or(o.queueFileBytes, o.largestQueueFile(dirConsumeQueue, 3), DefaultQueueUnits*queueUnit)
	files, _ := fileBudget(o.fsys, Options{OpenFiles: DefaultOpenFiles})
	queues := newQueueSet(o.fsys, Options{QueueUnits: int(size / queueUnit), OpenFiles: files})
	if err := queues.load(); err != nil {
		return nil, err
	}
	for _, q := range queues.snapshot() {
		q.min, q.max = q.files[0]/queueUnit, (q.files[len(q.files)-1]+size)/queueUnit
	}
	return queues, nil
}

// largestQueueFile samples the files that lie depth levels below path; 0 when there is none.
func (o *Offline) largestQueueFile(path string, depth int) (size int64) {
	const sample = 8
	if depth == 0 {
		if info, err := o.fsys.Stat(path); err == nil && validQueueFileSize(info.Size()) {
			return info.Size()
		}
		return 0
	}
	names, _ := o.fsys.List(path) // loading the queues reports an error
	for i, name := range names {
		if i < sample || size == 0 {
			size = max(size, o.largestQueueFile(path+"/"+name, depth-1))
		}
	}
	return size
}

// scan walks the log from a segment's start to its end, and goes on behind damage. torn are
// the bytes of an incomplete last write.
func (o *Offline) scan(at int64, visit func(*Found) bool, damage func(*DamageError)) (end, torn int64) {
	log := o.reader.log
	for {
		var err error
		at, err = o.reader.walk(at, log.end, chunkBytes(log.size), func(f *Found, _ int64) bool { return visit(f) })
		if err == nil {
			return at, 0
		}
		bad, ok := errors.AsType[*DamageError](err)
		if !ok {
			bad = log.damageAt(at, err.Error())
		}
		if at < o.synced {
			damage(bad)
			at = o.reader.skipDamage(at, o.synced)
			continue
		}
		t := tail{end: at, last: at, later: -1}
		if err := t.judge(o.reader, extent{stop: o.filesEnd(), foreign: true}); err == nil && t.damage == nil && !t.doubtful() {
			return at, t.last - at
		}
		damage(bad)
		if t.later < 0 {
			return at, 0
		}
		at = t.later
	}
}

// filesEnd is where the last segment's file ends: a crash during allocation leaves it short.
func (o *Offline) filesEnd() int64 {
	log := o.reader.log
	if info, err := o.fsys.Stat(log.segmentFile(log.end - log.size)); err == nil {
		return min(log.end, log.end-log.size+info.Size())
	}
	return log.end
}

// Records calls visit for each record that begins at or behind from, until it returns false.
// The record is valid during the call. Damage is skipped, and the first is returned.
func (o *Offline) Records(from ha.LogOffset, visit func(*Record) bool) (err error) {
	log := o.reader.log
	o.scan(max(int64(from)-int64(from)%log.size, log.min), func(f *Found) bool {
		return f.Kind != FoundRecord || f.Record.Physical < from || visit(&f.Record)
	}, func(bad *DamageError) {
		if err == nil && bad.Log >= from {
			err = bad
		}
	})
	return err
}
