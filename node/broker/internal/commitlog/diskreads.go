package commitlog

import (
	"encoding/binary"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/storage"
)

// ReadDone is what goes on when the disk has answered.
type ReadDone func(now node.Now, r storage.Result)

// ReadsFull reports whether no further read may be started (maxDiskReads).
func (cl *Log) ReadsFull() bool { return len(cl.reading) >= cl.o.MaxDiskReads }

// ReadsWaiting is the number of reads under way.
func (cl *Log) ReadsWaiting() int { return len(cl.reading) }

// Read issues a read for a request; its result goes to done.
func (cl *Log) Read(op storage.Op, done ReadDone) {
	if cl.reading == nil {
		cl.reading = map[uint64]ReadDone{}
	}
	op.Lane, op.Gen = storage.LaneRead, cl.marks.gen
	cl.reading[cl.env.Disk(&op, env.OwnerServices)] = done
}

// readDone ends a read.
func (cl *Log) readDone(r *storage.Result) {
	if done, ok := cl.reading[r.Op.ID]; ok {
		delete(cl.reading, r.Op.ID)
		done(cl.env.Now, *r)
	}
}

// FirstRecord cuts the first record out of log bytes.
func FirstRecord(b []byte) []byte {
	if len(b) < 4 {
		return b
	}
	return b[:min(len(b), int(binary.BigEndian.Uint32(b)))]
}

// HotRecord returns the record that starts at a log offset, if it is in memory.
func (cl *Log) HotRecord(at ha.LogOffset) []byte {
	head := cl.Hot(at, 4)
	if head == nil {
		return nil
	}
	size := binary.BigEndian.Uint32(head)
	if size > uint32(cl.o.MaxRecordBytes()) {
		return nil // not the start of a record
	}
	return cl.Hot(at, int32(size))
}
