package metadata

import (
	"strconv"
	"strings"

	"lockstep/node"
)

// A new classic master doubts positions beyond the queues' ends at its promotion (Q4). A consumer that has read
// on at a slave has such a position rightly. So the slave reports where each group's first read of a queue began.
//
// A report travels among the slave's commits as a PutLock entry, with the offset in place of the client.
// Every released master decodes that kind, and passes over it there.

// firstReads are the reads of one session with a master.
type firstReads struct {
	upstream node.SessionID // 0 while nothing is reported
	seen     map[GroupQueue]bool
	unsent   []byte
}

// NoteRead takes the offset from which a pull has moved on.
func (md *Tables) NoteRead(k GroupQueue, from int64) {
	r := &md.reads
	if r.upstream == 0 || r.seen[k] || len(r.seen) >= maxHeldOffsets || len(r.unsent) >= maxMetaBody {
		return
	}
	r.seen[GroupQueue{strings.Clone(k.Group), strings.Clone(k.Topic), k.Queue}] = true
	r.unsent = appendEntry(r.unsent, k.Entry(strconv.FormatInt(from, 10)))
}

// TakeFirstReads returns the reports for the master of a session, or nothing for session 0. An earlier session's are dropped.
func (md *Tables) TakeFirstReads(upstream node.SessionID) []byte {
	r := &md.reads
	if upstream != r.upstream {
		*r = firstReads{upstream: upstream, seen: map[GroupQueue]bool{}}
	}
	body := r.unsent
	r.unsent = nil
	return body
}

// mergeFirstRead takes a report at the master.
func (md *Tables) mergeFirstRead(e *Entry) {
	if from, err := strconv.ParseInt(e.Client, 10, 64); err == nil {
		md.consume.ReadAtSlave(GroupQueue{e.Name, e.Topic, e.Queue}, from)
	}
}
