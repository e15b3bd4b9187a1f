package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"lockstep/internal/ha"
	"lockstep/storage/vfs"
)

// Where a Java broker keeps the messages that are not due yet, and its progress.
const (
	scheduleTopic    = "SCHEDULE_TOPIC_XXXX" // one queue for each delay level
	timerTopic       = "rmq_sys_wheel_timer"
	halfTopic        = "RMQ_SYS_TRANS_HALF_TOPIC"
	halfOpTopic      = "RMQ_SYS_TRANS_OP_HALF_TOPIC" // bodies list the half messages that are settled
	halfProgressRow  = halfTopic + "@CID_RMQ_SYS_TRANS"
	nameDelayOffsets = dirConfig + "/delayOffset.json"
	nameTimerCheck   = dirConfig + "/timercheck"
)

// maxPendingScan bounds the records of one queue that a start reads to classify them.
const maxPendingScan = 100_000

// Pending counts messages that a Java broker accepted and had not delivered when it
// stopped. A message that is unreadable or beyond maxPendingScan counts as pending unless
// the Java broker's progress files exclude it.
type Pending struct{ Delayed, Retried, Timer, Half int64 }

// Total is the sum of all kinds.
func (p Pending) Total() int64 { return p.Delayed + p.Retried + p.Timer + p.Half }

// String lists the counts by kind.
func (p Pending) String() string {
	return fmt.Sprintf("%d delayed, %d retried, %d timer, %d half (open transactions)", p.Delayed, p.Retried, p.Timer, p.Half)
}

// pending counts the undelivered messages in the log up to end.
func (s *Store) pending(end ha.LogOffset) (p Pending) {
	for _, q := range s.queues.snapshot() {
		switch q.topic {
		case scheduleTopic:
			all, retried := s.countRecords(q, s.javaProgress(nameDelayOffsets, "offsetTable", q.id+1), end, func(r *Record) bool {
				topic, _ := Property(r.Properties, "REAL_TOPIC")
				return bytes.HasPrefix(topic, []byte("%RETRY%"))
			})
			p.Delayed, p.Retried = p.Delayed+all-retried, p.Retried+retried
		case timerTopic:
			p.Timer += s.pendingTimers(q, end)
		case halfTopic:
			p.Half += s.openTransactions(q, end)
		}
	}
	return p
}

// pendingTimers counts the timer messages that the wheel has not passed or not taken in.
func (s *Store) pendingTimers(q *queue, end ha.LogOffset) int64 {
	var passedMillis, enqueued int64
	if b, err := vfs.ReadFile(s.fsys, nameTimerCheck); err == nil && len(b) >= 24 {
		passedMillis, enqueued = int64(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[16:]))
	}
	all, delivered := s.countRecords(q, 0, end, func(r *Record) bool {
		text, _ := Property(r.Properties, "TIMER_OUT_MS")
		due, err := strconv.ParseInt(string(text), 10, 64)
		return err == nil && due < passedMillis && r.QueueOffset < enqueued
	})
	return all - delivered
}

// openTransactions counts the half messages that were neither committed nor rolled back.
func (s *Store) openTransactions(q *queue, end ha.LogOffset) int64 {
	settled := map[string]bool{}
	if ops := s.queues.lookup(halfOpTopic, q.id); ops != nil {
		s.countRecords(ops, 0, end, func(r *Record) bool {
			for offset := range strings.SplitSeq(string(r.Body), ",") {
				settled[offset] = true
			}
			return false
		})
	}
	all, closed := s.countRecords(q, s.javaProgress(NameOffsetTable, halfProgressRow, q.id), end, func(r *Record) bool {
		return settled[strconv.FormatInt(r.QueueOffset, 10)]
	})
	return all - closed
}

// countRecords counts a queue's records from an offset on, and those of the newest
// maxPendingScan that match.
func (s *Store) countRecords(q *queue, from int64, end ha.LogOffset, match func(*Record) bool) (all, matched int64) {
	lo, hi := q.bounds()
	from = min(max(from, lo), hi)
	for off := max(from, hi-maxPendingScan); off < hi; off++ {
		u, err := q.checkedUnit(off)
		if err != nil || !u.message() || !u.endsBy(int64(end)) {
			continue
		}
		if r, err := s.puller.record(q, off, u, &logWindow{}); err == nil && match(&r) {
			matched++
		}
	}
	return hi - from, matched
}

// javaProgress reads one offset of a row in a JSON table, 0 when it is not there. Java
// writes numeric keys without quotes, which a JSON decoder refuses.
func (s *Store) javaProgress(table, row string, key int32) int64 {
	text, err := readTable(s.fsys, table)
	pattern := fmt.Sprintf(`"%s"\s*:\s*\{(?:[^{}]*,)?\s*"?%d"?\s*:\s*(\d{1,18})`, regexp.QuoteMeta(row), key)
	found := regexp.MustCompile(pattern).FindSubmatch(text)
	if err != nil || found == nil {
		return 0
	}
	offset, _ := strconv.ParseInt(string(found[1]), 10, 64) // 18 digits always fit
	return offset
}
