package javapending

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/record"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/tables"
	"lockstep/storage/vfs"
)

// Where a Java broker keeps pop messages. A pop writes a checkpoint, and an acknowledgement a record
// that names it. Both are timers until the invisible time ends, and then enter the revive topic.
// From there the unacknowledged messages go to a retry topic for their group and topic.
const (
	RevivePrefix = "rmq_sys_REVIVE_LOG_"
	ReviveGroup  = "CID_RMQ_SYS_REVIVE_GROUP"
	retryPrefix  = "%RETRY%"

	rocksDBHalfTopic = "RMQ_SYS_ROCKSDB_TRANS_HALF_TOPIC"
	lightPrefix      = "%LMQ%"
)

// popNote is the body of a checkpoint, an acknowledgement or a batch of them.
type popNote struct {
	pop
	Count   int     `json:"n"`
	Done    int32   `json:"bm"` // a bit for each message
	Steps   []int64 `json:"d"`  // of each message from Start
	Acked   int64   `json:"ao"`
	AckList []int64 `json:"aol"`
}

// pop identifies one delivery from a queue.
type pop struct {
	Topic string `json:"t"`
	Group string `json:"c"`
	Queue int32  `json:"q"`
	Start int64  `json:"so"`
	Time  int64  `json:"pt"`
}

type poppedMessage struct {
	pop
	offset int64
}

// strandedScan reads a store without repairing it. Its queues span whole files.
type strandedScan struct {
	fsys    vfs.FS
	puller  *consumequeue.Puller
	offsets map[string]map[string]map[int32]int64 // by topic, group and queue
	popped  map[poppedMessage]bool                // true once acknowledged
}

// Stranded describes the pending messages that Lockstep does not take over.
func Stranded(fsys vfs.FS, puller *consumequeue.Puller) (list []string, err error) {
	s := strandedScan{fsys: fsys, puller: puller, popped: map[poppedMessage]bool{}}
	if err := s.readOffsets(); err != nil {
		return nil, err
	}
	var retries, halves, light, inFlight int64
	for _, q := range puller.Queues.Snapshot() {
		var n int64
		switch {
		case q.Topic == TimerTopic:
			err = s.timers(q)
		case strings.HasPrefix(q.Topic, RevivePrefix):
			settled, ok := s.offsets[q.Topic][ReviveGroup][q.ID]
			if !ok {
				settled = -1
			}
			err = s.each(q, settled+1, s.notePop)
		case strings.HasPrefix(q.Topic, retryPrefix):
			n, err = s.popRetries(q)
			retries += n
		case q.Topic == rocksDBHalfTopic:
			halves++
		}
		if err != nil {
			return nil, fmt.Errorf("%s/%d: %w", q.Topic, q.ID, err)
		}
	}
	topics, err := storefs.ListDir(fsys, storefs.DirConsumeQueue) // also those whose names Lockstep does not load
	if err != nil {
		return nil, err
	}
	for _, topic := range topics {
		switch {
		case strings.HasPrefix(topic, lightPrefix):
			light++
		case strings.HasPrefix(topic, retryPrefix) && strings.Contains(topic, "+"):
			n, err := s.popRetriesV2(topic)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", topic, err)
			}
			retries += n
		}
	}
	for _, acked := range s.popped { // tidy:unordered only a count is made
		if !acked {
			inFlight++
		}
	}
	add := func(found bool, text string) {
		if found {
			list = append(list, text)
		}
	}
	pops, popsErr := vfs.Exists(fsys, popStore)
	timers, timersErr := holdsData(fsys, messageStore, maxDepth)
	add(inFlight > 0, fmt.Sprintf("%d pop messages in flight", inFlight))
	add(retries > 0, fmt.Sprintf("%d messages in pop retry topics", retries))
	add(pops, "the pop messages in the RocksDB folder "+popStore)
	add(timers, "the timers and transactions in the RocksDB folder "+messageStore)
	add(halves > 0, "the open transactions in RocksDB")
	add(light > 0, fmt.Sprintf("the backlog of %d light queues", light))
	return list, errors.Join(popsErr, timersErr)
}

var (
	offsetRow   = regexp.MustCompile(`"([^"@]+)@([^"@]+)"\s*:\s*\{([^{}]*)\}`)
	offsetEntry = regexp.MustCompile(`(\d{1,9})"?\s*:\s*(\d{1,18})`)
)

// readOffsets keeps the lowest of an offset's values: the file may also have a table of pulled offsets.
func (s *strandedScan) readOffsets() error {
	text, err := tables.Read(s.fsys, storefs.NameOffsetTable)
	s.offsets = map[string]map[string]map[int32]int64{}
	for _, row := range offsetRow.FindAllStringSubmatch(string(text), -1) {
		topic, group := row[1], row[2]
		if s.offsets[topic] == nil {
			s.offsets[topic] = map[string]map[int32]int64{}
		}
		if s.offsets[topic][group] == nil {
			s.offsets[topic][group] = map[int32]int64{}
		}
		for _, entry := range offsetEntry.FindAllStringSubmatch(row[3], -1) {
			id, _ := strconv.ParseInt(entry[1], 10, 32) // the pattern bounds both
			offset, _ := strconv.ParseInt(entry[2], 10, 64)
			if old, ok := s.offsets[topic][group][int32(id)]; !ok || offset < old {
				s.offsets[topic][group][int32(id)] = offset
			}
		}
	}
	return err
}

// bounds returns the offsets of the units whose records the log still has.
func (s *strandedScan) bounds(q *consumequeue.Queue) (first, end int64, err error) {
	lo, hi := q.Bounds()
	firstWith := func(from int64, holds func(consumequeue.Unit) bool) int64 {
		return from + int64(sort.Search(int(hi-from), func(i int) bool {
			u, readErr := q.UnitAt(from + int64(i))
			err = errors.Join(err, readErr)
			return holds(u)
		}))
	}
	logMin := s.puller.Reader.Log.MinOffset()
	first = firstWith(lo, func(u consumequeue.Unit) bool { return u.Size == 0 || u.Message() && u.Log >= logMin })
	end = firstWith(first, func(u consumequeue.Unit) bool { return u.Size == 0 })
	return first, end, err
}

// each reads a queue's records from an offset on.
func (s *strandedScan) each(q *consumequeue.Queue, from int64, see func(*record.Record) error) error {
	first, end, err := s.bounds(q)
	var window commitlog.Window
	for off := max(first, from); off < end && err == nil; off++ {
		var u consumequeue.Unit
		var r record.Record
		if u, err = q.UnitAt(off); err != nil || !u.Message() {
			continue
		}
		if r, err = s.puller.Record(q, off, u, &window); err == nil {
			err = see(&r)
		}
	}
	return err
}

// timers notes the checkpoints and acknowledgements that the timer wheel has not delivered.
func (s *strandedScan) timers(q *consumequeue.Queue) error {
	wheel := readWheel(s.fsys)
	return s.each(q, 0, func(r *record.Record) error {
		if !strings.HasPrefix(propertyText(r, "REAL_TOPIC"), RevivePrefix) || wheel.delivered(r) {
			return nil
		}
		return s.notePop(r)
	})
}

func (s *strandedScan) notePop(r *record.Record) error {
	var note popNote
	if err := json.Unmarshal(r.Body, &note); err != nil {
		return fmt.Errorf("record %d: %w", r.QueueOffset, err)
	}
	switch propertyText(r, record.PropTags) {
	case "ck":
		for i := range min(note.Count, 32) {
			m := poppedMessage{note.pop, note.Start + int64(i)}
			if i < len(note.Steps) {
				m.offset = note.Start + note.Steps[i]
			}
			s.popped[m] = s.popped[m] || note.Done>>i&1 == 1
		}
	case "ack":
		s.popped[poppedMessage{note.pop, note.Acked}] = true
	default:
		for _, offset := range note.AckList {
			s.popped[poppedMessage{note.pop, offset}] = true
		}
	}
	return nil
}

// popRetries counts the backlog of a retry topic named GROUP_TOPIC. A group's own retry topic is served.
func (s *strandedScan) popRetries(q *consumequeue.Queue) (backlog int64, err error) {
	name, rows := strings.TrimPrefix(q.Topic, retryPrefix), s.offsets[q.Topic]
	first, end, err := s.bounds(q)
	owned := false
	for group, row := range rows { // tidy:unordered only the largest backlog is kept
		if strings.HasPrefix(name, group+"_") {
			owned, backlog = true, max(backlog, end-max(first, row[q.ID]))
		}
	}
	if owned || rows[name] != nil || err != nil {
		return backlog, err
	}
	err = s.each(q, end-1, func(r *record.Record) error { // no offset was saved yet
		if propertyText(r, "1ST_POP_TIME") != "" {
			backlog = end - first
		}
		return nil
	})
	return backlog, err
}

// popRetriesV2 counts the backlog of a retry topic named GROUP+TOPIC, whose queues Lockstep does not load.
func (s *strandedScan) popRetriesV2(topic string) (backlog int64, err error) {
	group, _, _ := strings.Cut(strings.TrimPrefix(topic, retryPrefix), "+")
	queues, err := storefs.ListDir(s.fsys, storefs.DirConsumeQueue+"/"+topic)
	for _, name := range queues {
		id, badName := strconv.ParseInt(name, 10, 32)
		if badName != nil {
			continue
		}
		end, err := s.endOfFiles(consumequeue.Dir(topic, int32(id)))
		if err != nil {
			return 0, err
		}
		backlog += max(0, end-s.offsets[topic][group][int32(id)])
	}
	return backlog, err
}

// endOfFiles reads a queue's end from its last file.
func (s *strandedScan) endOfFiles(dir string) (int64, error) {
	const sizeAt = 8 // in a unit
	files, err := storefs.ListDir(s.fsys, dir)
	if err != nil || len(files) == 0 {
		return 0, err
	}
	last := slices.Max(files)
	base, _ := storefs.ParseSegmentName(last)
	units, err := vfs.ReadFile(s.fsys, dir+"/"+last)
	end := base / consumequeue.UnitBytes
	for ; len(units) >= consumequeue.UnitBytes && binary.BigEndian.Uint32(units[sizeAt:]) != 0; end++ {
		units = units[consumequeue.UnitBytes:]
	}
	return end, err
}

// wheel is the progress of RocketMQ's timer wheel.
type wheel struct{ passedMillis, enqueued int64 }

func readWheel(fsys vfs.FS) (w wheel) {
	if b, err := vfs.ReadFile(fsys, NameTimerCheck); err == nil && len(b) >= 24 {
		w = wheel{int64(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[16:]))}
	}
	return w
}

func (w wheel) delivered(r *record.Record) bool {
	millis, err := strconv.ParseInt(propertyText(r, "TIMER_OUT_MS"), 10, 64)
	return err == nil && millis < w.passedMillis && r.QueueOffset < w.enqueued
}
