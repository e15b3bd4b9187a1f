package bench

import (
	"crypto/rand"
	"errors"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// RecoveryName is the row of Recovery.
const RecoveryName = "recovery"

// recoveryAim is how long a start may take per GiB of log, seconds: ten for the
// 10 GiB that the full run has.
const recoveryAim = 1.0

// Recovery writes a log of the given size into an empty directory, ends without a
// clean stop, and measures how long the next start takes.
func Recovery(dir string, bytes int64) (Row, error) {
	o := storage.Options{Cluster: "bench", Group: "bench", RequirePropCRC: true, Entropy: rand.Reader}
	keys := make([]queueKey, queues)
	for i := range keys {
		keys[i] = queueKey{topic, int32(i)}
	}
	f, err := newFiller(keys)
	if err == nil {
		err = f.fill(dir, o, bytes, false)
	}
	if err != nil {
		return Row{}, fmt.Errorf("write a log of %d bytes: %w", bytes, err)
	}
	row := Row{Name: RecoveryName, What: fmt.Sprintf("start on a log of %.0f GiB after an unclean stop", float64(bytes)/(1<<30)),
		Aim: recoveryAim * max(1, float64(bytes)/(1<<30))}
	_, err = timeStart(dir, o, bytes, &row)
	return row, err
}

const (
	// logBatch is how many records one append has, markEvery how many bytes lie
	// between two syncs with their checkpoints.
	logBatch  = 4096
	markEvery = 16 << 20
)

// filler writes a log as a broker does: append, queues, sync, checkpoint.
type filler struct {
	s       *storage.Store
	segment int64
	keys    []queueKey
	records []storage.Prepared
	room    []byte
	entries []storage.QueueEntry
	end     int64
	count   int64
}

type queueKey struct {
	topic string
	id    int32
}

// newFiller returns a filler that writes to the queues in turn. Their topics are of one length.
func newFiller(keys []queueKey) (f *filler, err error) {
	f = &filler{segment: storage.DefaultSegment, keys: keys, records: make([]storage.Prepared, len(keys)), entries: make([]storage.QueueEntry, logBatch)}
	for i, k := range keys {
		d := storage.Draft{Topic: k.topic, QueueID: k.id, Body: make([]byte, bodyBytes), PropCRC: true}
		if f.records[i], err = storage.PrepareRecord(nil, &d); err != nil {
			return nil, err
		}
	}
	f.room = make([]byte, logBatch*f.records[0].Size())
	return f, nil
}

// fill opens the store, lets its log grow to size, and closes it.
func (f *filler) fill(dir string, o storage.Options, size int64, stopCleanly bool) (err error) {
	if f.s, _, err = storage.Open(vfs.OS(dir), o); err != nil {
		return err
	}
	marked := f.end
	for f.end < size && err == nil {
		if err = f.batch(); err == nil && f.end-marked >= markEvery {
			marked, err = f.end, f.mark()
		}
	}
	if stopCleanly && err == nil {
		err = f.do(storage.Op{Kind: storage.OpCleanStop, Confirm: ha.LogOffset(f.end)})
	}
	return errors.Join(err, f.s.Close())
}

// batch appends logBatch records and their queue entries.
func (f *filler) batch() error {
	if rest := f.segment - f.end%f.segment; rest < int64(len(f.room))+storage.BlankHeader {
		blank := make([]byte, rest)
		storage.Blank(blank)
		if err := f.do(storage.Op{Kind: storage.OpAppend, Off: ha.LogOffset(f.end), Data: [][]byte{blank}}); err != nil {
			return err
		}
		f.end += rest
	}
	at := f.end
	for i := range f.entries {
		turn, off := f.count%int64(len(f.keys)), f.count/int64(len(f.keys))
		p, k := &f.records[turn], f.keys[turn]
		n := int64(p.Size())
		p.Place(f.room[int64(i)*n:int64(i+1)*n], off, ha.LogOffset(at), 1)
		f.entries[i] = storage.QueueEntry{Topic: k.topic, Queue: k.id, Offset: off, Log: ha.LogOffset(at), Size: int32(n)}
		at, f.count = at+n, f.count+1
	}
	if err := f.do(storage.Op{Kind: storage.OpAppend, Off: ha.LogOffset(f.end), Data: [][]byte{f.room}}); err != nil {
		return err
	}
	f.end = at
	return f.do(storage.Op{Kind: storage.OpQueue, Entries: f.entries})
}

// mark syncs the log and notes how far it is durable.
func (f *filler) mark() error {
	if err := f.do(storage.Op{Kind: storage.OpSync}); err != nil {
		return err
	}
	end := ha.LogOffset(f.end)
	return f.do(storage.Op{Kind: storage.OpCheckpoint, Off: end, Confirm: end, Dispatched: end, WallMillis: 1})
}

func (f *filler) do(op storage.Op) error { return storage.Do(f.s, op).Err }
