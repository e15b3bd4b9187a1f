package record

import (
	"bytes"
	"fmt"
	"math"

	"lockstep/internal/ha"
)

// A placeholder stands where an operator has skipped a record that was damaged on every
// replica (R5). It keeps that record's size, queue and queue offset. Its born host has a
// port that no client can have.
var placeholderHost = Host{Port: math.MaxUint32}

// SkippedTag is the tag hash in a placeholder's queue entry. No tag has it.
const SkippedTag = math.MinInt64

// Skipped reports whether the record is a placeholder, which no consumer gets.
func (r *Record) Skipped() bool { return !r.bornV6() && r.BornHost() == placeholderHost }

// Place is where a record lies in the log and in its queue.
type Place struct {
	Topic  string // "" for bytes that no queue shows
	Queue  int32
	Offset int64
	Log    ha.LogOffset
	Size   int
	Body   []byte // for a record that readers cannot do without
}

// PlaceholderSize is the size of the smallest placeholder for a Place with a topic.
func PlaceholderSize(topic string, propCRC bool) int {
	size := MinRecord - 1 + topicWidth(topic) + max(len(topic), 1)
	if propCRC {
		size += CRCTailBytes
	}
	return size
}

// Placeholder returns the record that fills p.
func Placeholder(p Place, storeMillis int64) ([]byte, error) {
	d := Draft{Topic: p.Topic, QueueID: p.Queue, BornHost: placeholderHost, MaxRecord: p.Size}
	if p.Topic == "" {
		d.Topic, d.SysFlag = "-", FlagRollback
	}
	room := p.Size - PlaceholderSize(p.Topic, false) - len(p.Body)
	if room < 0 {
		return nil, fmt.Errorf("no record fits the %d bytes at %d", p.Size, p.Log)
	}
	d.PropCRC = room >= CRCTailBytes
	if d.PropCRC {
		room -= CRCTailBytes
	}
	d.Body = p.Body
	if p.Body == nil {
		d.Body = make([]byte, room)
	} else {
		d.Properties = bytes.Repeat([]byte{PropertySeparator}, room)
	}
	prepared, err := PrepareRecord(nil, &d)
	if err != nil {
		return nil, err
	}
	out := make([]byte, p.Size)
	prepared.Place(out, p.Offset, p.Log, storeMillis)
	return out, nil
}
