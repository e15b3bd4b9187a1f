package promise

import (
	"cmp"
	"encoding/binary"
	"slices"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// Log is what the judge has read of one broker's commit log.
type Log struct {
	Records []Record // all but those of the plain load and the metadata
	Changes []Change

	marked     []markedRecord // the records that deduplication may remember
	truth      judge.Logs
	group      string
	id         ha.BrokerID
	first, end ha.LogOffset // the range that has been read
	// last is the offset of the last record that was read, and lastBytes is a copy of it. If the disk no longer has
	// those bytes, the log was truncated or a partial write was completed. It is then read again from its start.
	last      ha.LogOffset
	lastBytes []byte
	buffer    []byte // of Skim
	tables    tables
	queues    map[QueueKey]*Queue
	trailers  map[storage.RaftIndex]ha.LogOffset // in DLedger mode, the record that ends each Raft entry
}

// Record is a message in the log.
type Record struct {
	At             ha.LogOffset
	Topic          string
	Queue          int32
	QueueOffset    int64
	Key, RealTopic string // the properties UNIQ_KEY and REAL_TOPIC
	Sum            uint64 // of the body
}

// refresh reads what is new on the disk. If a checkpoint contradicts the records before it, differs says how.
func (l *Log) refresh(t judge.Logs, name string, cache *rowCache) (differs string) {
	group, id := setup.GroupOf(name), t.ID(name)
	if len(l.lastBytes) == 0 || l.id != id || !t.CachedIs(group, id, l.last, l.lastBytes) {
		first := t.MinOffset(group, id)
		*l = Log{
			truth: t, group: group, id: id, first: first, end: first,
			tables:   tables{rows: map[Row]string{}, cache: cache, ends: map[QueueKey]int64{}, complete: first == 0},
			queues:   map[QueueKey]*Queue{},
			trailers: map[storage.RaftIndex]ha.LogOffset{},
		}
	}
	last := ha.LogOffset(-1)
	t.Skim(group, id, l.end, &l.buffer, func(rec *checker.Record) {
		last, l.end = rec.Log, rec.Log+ha.LogOffset(rec.Size) // a truncation may take the padding behind it
		if rec.Skipped && string(rec.Topic) != setup.Topic {  // it may have held rows
			l.tables.complete = false
		}
		if marked := rec.Property(markProperty) != nil; marked || rec.Skipped {
			l.marked = append(l.marked, markedRecord{at: rec.Log, unknown: !marked})
		}
		l.enter(rec)
		switch string(rec.Topic) {
		case storage.BarrierTopic, setup.Topic:
		case storage.RaftTopic:
			l.trailers[storage.RaftIndex(rec.QueueOffset+1)] = rec.Log
		case storage.MetaTopic:
			changes, wrong := l.tables.apply(rec.Log, rec.Body)
			if !l.intact(rec.Log) { // a torn write: recovery cuts it or takes a peer's copy, so the rows are unknown
				wrong, l.tables.complete = "", false
			}
			l.Changes, differs = append(l.Changes, changes...), cmp.Or(differs, wrong)
		default:
			l.tables.complete = l.tables.complete && l.intact(rec.Log) // it may be torn metadata
			l.Records = append(l.Records, Record{rec.Log, string(rec.Topic), rec.Queue, rec.QueueOffset,
				string(rec.Property("UNIQ_KEY")), string(rec.Property("REAL_TOPIC")), checker.Sum(rec.Body)})
		}
	})
	if last >= 0 {
		l.last, l.lastBytes = last, t.AppendCached(l.lastBytes[:0], group, id, last, int(l.end-last))
	}
	return differs
}

// raw is the record at an offset, or nil.
func (l *Log) raw(at ha.LogOffset) []byte {
	size := l.truth.Cached(l.group, l.id, at, 4)
	if size == nil {
		return nil
	}
	return l.truth.Cached(l.group, l.id, at, int(binary.BigEndian.Uint32(size)))
}

// expired reports whether retention has removed a place, and the judge has seen no other body there.
func (l *Log) expired(at ha.LogOffset, sum uint64) bool {
	if at >= l.truth.MinOffset(l.group, l.id) {
		return false
	}
	return at < l.first || slices.ContainsFunc(l.Records, func(r Record) bool { return r.At == at && r.Sum == sum })
}

func (l *Log) intact(at ha.LogOffset) bool {
	r, reason := storage.DecodeRecord(l.raw(at))
	return reason == "" && r.Verify(at, l.truth.ChecksumRule()) == ""
}

// View is a log as one request sees it.
type View struct {
	*Log
	From   ha.LogOffset // where the log ended when the request arrived
	Later  []string     // values that later requests asked for the claim's row
	Repeat bool         // an earlier try may have stored the request's records
}

// Sets finds the record that gave a row an acceptable value, which it had when the request arrived or
// at some time since. An absent row has the value "", and needs no record if it never existed.
func (v View) Sets(row Row, accept func(value string) bool) (at []ha.LogOffset, ok bool) {
	ok = accept("")
	for _, c := range v.Changes {
		switch {
		case c.Row != row:
		case ok && c.At >= v.From:
			return at, true
		default:
			at, ok = []ha.LogOffset{c.At}, accept(c.Value)
		}
	}
	return at, ok
}

// Holds finds the first message that matches.
func (v View) Holds(match func(r *Record) bool) (at []ha.LogOffset, ok bool) {
	for i := range v.Records {
		if match(&v.Records[i]) {
			return []ha.LogOffset{v.Records[i].At}, true
		}
	}
	return nil, false
}

// setsRow is the claim that a row gets an acceptable value.
func setsRow(row Row, accept func(value string) bool) *Claim {
	return &Claim{About: string(row), Witnesses: func(_ *wire.Frame, log View) ([]ha.LogOffset, bool) { return log.Sets(row, accept) }}
}

func is(want string) func(string) bool { return func(value string) bool { return value == want } }
