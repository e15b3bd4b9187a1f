package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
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

// pendingScan finds the undelivered messages in the log up to end.
type pendingScan struct {
	store *Store
	end   ha.LogOffset
	limit int64 // of the records read in one queue

	counts Pending
	found  []QueueEntry // those within the limit
	err    error        // a read that may succeed later
}

// pending counts the undelivered messages in the log up to end.
func (s *Store) pending(end ha.LogOffset) Pending {
	scan := pendingScan{store: s, end: end, limit: maxPendingScan}
	scan.run()
	return scan.counts
}

// listPending lists them, however many they are.
func (s *Store) listPending(end ha.LogOffset) ([]QueueEntry, error) {
	scan := pendingScan{store: s, end: end, limit: math.MaxInt64}
	scan.run()
	return scan.found, scan.err
}

func (p *pendingScan) run() {
	for _, q := range p.store.queues.snapshot() {
		switch q.topic {
		case scheduleTopic:
			p.delayed(q)
		case timerTopic:
			p.counts.Timer += p.timers(q)
		case halfTopic:
			p.counts.Half += p.transactions(q)
		}
	}
}

func propertyText(r *Record, name string) string {
	value, _ := Property(r.Properties, name)
	return string(value)
}

func (p *pendingScan) delayed(q *queue) {
	var retried int64
	all := p.collect(q, p.store.javaProgress(nameDelayOffsets, "offsetTable", q.id+1), func(r *Record) bool {
		if strings.HasPrefix(propertyText(r, "REAL_TOPIC"), "%RETRY%") {
			retried++
		}
		return true
	})
	p.counts.Delayed += all - retried
	p.counts.Retried += retried
}

// timers finds the timer messages that the wheel has not passed or not taken in. A recall
// is a later record that names the message. A long timer is copied when the wheel wraps.
func (p *pendingScan) timers(q *queue) int64 {
	var passedMillis, enqueued int64
	if b, err := vfs.ReadFile(p.store.fsys, nameTimerCheck); err == nil && len(b) >= 24 {
		passedMillis, enqueued = int64(binary.BigEndian.Uint64(b)), int64(binary.BigEndian.Uint64(b[16:]))
	}
	type timer struct{ key, due string }
	superseded := map[timer]bool{}
	return p.collect(q, 0, func(r *Record) bool {
		key, due := propertyText(r, "UNIQ_KEY"), propertyText(r, "TIMER_OUT_MS")
		if recalled := propertyText(r, "TIMER_DEL_UNIQKEY"); recalled != "" {
			superseded[timer{recalled, due}] = true
			return false
		}
		if millis, err := strconv.ParseInt(due, 10, 64); err == nil && millis < passedMillis && r.QueueOffset < enqueued {
			return false
		}
		id := timer{propertyText(r, "REAL_TOPIC") + "+" + key, due}
		live := !superseded[id] && !superseded[timer{key, due}]
		if key != "" && propertyText(r, "TIMER_ROLL_TIMES") != "" {
			superseded[id] = true
		}
		return live
	})
}

// transactions finds the half messages that were neither committed nor rolled back. Each
// check copies a half message, and the decision may name any of the copies.
func (p *pendingScan) transactions(q *queue) int64 {
	settled := map[int64]bool{}
	if ops := p.store.queues.lookup(halfOpTopic, q.id); ops != nil {
		p.visit(ops, 0, func(r *Record) {
			for word := range strings.SplitSeq(string(r.Body), ",") {
				if offset, err := strconv.ParseInt(word, 10, 64); err == nil {
					settled[offset] = true
				}
			}
		})
	}
	from := p.store.javaProgress(NameOffsetTable, halfProgressRow, q.id)
	newest := map[string]int64{} // by id, the offset of the last copy; -1 once decided
	p.visit(q, 0, func(r *Record) {
		id := propertyText(r, "UNIQ_KEY")
		switch _, known := newest[id]; {
		case !known && r.QueueOffset < from:
		case settled[r.QueueOffset]:
			newest[id] = -1
		case !known:
			newest[id] = r.QueueOffset
		}
	})
	return p.collect(q, from, func(r *Record) bool {
		id := propertyText(r, "UNIQ_KEY")
		return !settled[r.QueueOffset] && (id == "" || newest[id] == r.QueueOffset)
	})
}

// collect adds a queue's pending records from an offset on to found, and counts them.
func (p *pendingScan) collect(q *queue, from int64, pending func(*Record) bool) int64 {
	var offsets []int64
	unreadable, skipped := p.visit(q, from, func(r *Record) {
		if pending(r) {
			offsets = append(offsets, r.QueueOffset)
		}
	})
	offsets = append(offsets, unreadable...)
	slices.Sort(offsets)
	for _, off := range offsets {
		p.found = append(p.found, QueueEntry{Topic: q.topic, Queue: q.id, Offset: off})
	}
	return int64(len(offsets)) + skipped
}

// visit reads a queue's records from the newest back to an offset, or to the limit.
func (p *pendingScan) visit(q *queue, from int64, see func(*Record)) (unreadable []int64, skipped int64) {
	lo, hi := q.bounds()
	from = min(max(from, lo), hi)
	skipped = max(hi-from-p.limit, 0)
	var window logWindow
	for off := hi - 1; off >= from+skipped; off-- {
		u, err := q.checkedUnit(off)
		if err == nil && u.message() && u.endsBy(int64(p.end)) {
			var r Record
			if r, err = p.store.puller.record(q, off, u, &window); err == nil {
				see(&r)
			}
		}
		if err != nil {
			unreadable = append(unreadable, off)
			if !errors.Is(err, ErrCorrupt) {
				p.err = err
			}
		}
	}
	return unreadable, skipped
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
