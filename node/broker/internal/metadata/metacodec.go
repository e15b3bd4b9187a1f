package metadata

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"lockstep/internal/varint"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

// The body of a metadata record (rules M1, M3, M8):
//
//	21  storage.MetaHeader (version, delta or checkpoint part)
//	then entries until the end:  1 kind   n length (uvarint)   n payload
//
// Payloads: topics and groups are RocketMQ's JSON of TopicConfig and
// SubscriptionGroupConfig; tombstones are the name; offsets and data versions are
// uvarints behind length-prefixed strings. A record is applied as a whole or not
// at all. A reader that meets a newer version or an unknown kind refuses the
// record: skipping one would silently make its state differ from its master's.

// metaVersion is the format this broker writes.
const metaVersion = 1

// maxMetaBody bounds the body of one metadata record; larger deltas and
// checkpoints are split at entry boundaries. Small segments bound it further.
const maxMetaBody = 256 << 10

// metaRecordRoom is what the record around a body may take, bytes.
const metaRecordRoom = 512

// MaxMetaName bounds each name inside an entry.
const MaxMetaName = 1024

// Kind says what an entry changes.
type Kind uint8

// The entry kinds; numbers are part of the format.
const (
	PutTopic      Kind = 1  // payload: TopicConfig JSON
	DropTopic     Kind = 2  // payload: name; its offsets go too (M8)
	PutGroup      Kind = 3  // payload: SubscriptionGroupConfig JSON
	DropGroup     Kind = 4  // payload: name
	PutOffset     Kind = 5  // group, topic, queue, offset
	DropOffsets   Kind = 6  // group: all its offsets
	TopicVersion  Kind = 7  // DataVersion of the topic table
	GroupVersion  Kind = 8  // DataVersion of the group table
	OffsetVersion Kind = 9  // DataVersion of the offset table
	PutFloor      Kind = 10 // topic, queue, offset: messages below belong to a deleted topic
	DropFloors    Kind = 11 // topic: its floors are behind what is stored
	QueueEnd      Kind = 12 // topic, queue, offset: where the queue ended when the checkpoint was written
	PutLock       Kind = 13 // group, topic, queue, client; no client ends the lock
)

// PutOverrides replaces the configuration overrides with Name.
const PutOverrides Kind = 28

// Entry is one change; which fields count depends on the kind.
type Entry struct {
	Kind    Kind
	Name    string // topic or group
	Topic   string // of an offset
	Client  string // of a lock
	Queue   int32
	offset  int64 // next queue offset to consume; never negative
	config  wire.TopicConfig
	User    *acl.User
	Group   wire.SubscriptionGroupConfig
	Version wire.DataVersion
	numbers []uint64 // of a kind in pendingcodec.go, resets.go or offsetlayout.go
	update  *inflight.Update
	mode    *wire.RequestMode
	text    []byte // the JSON of Group, or nil if nobody has needed it yet

	subscription *Subscription
	queueState   *QueueState
}

// GroupEntry returns the entry that stores a group. It has the group's JSON, so that checking
// and writing it do not encode the group again.
func GroupEntry(c *wire.SubscriptionGroupConfig) Entry {
	return Entry{Kind: PutGroup, Name: c.GroupName, Group: *c, text: wire.MarshalBody(c)}
}

// GroupText is the JSON of a PutGroup entry. Nobody may change it.
func (e *Entry) GroupText() []byte {
	if e.text != nil {
		return e.text
	}
	return wire.MarshalBody(e.Group)
}

var errMetaShort = errors.New("metadata entry is cut short")

// appendEntry appends the encoding of e to b.
func appendEntry(b []byte, e Entry) []byte {
	var short [128]byte // most payloads need no allocation
	payload := short[:0]
	switch e.Kind {
	case PutTopic:
		payload = wire.MarshalBody(e.config)
	case PutUser, putRules, dropRules:
		payload = e.User.Encode()
	case PutGroup:
		payload = e.GroupText()
	case DropTopic, DropGroup, DropOffsets, DropFloors, PutOverrides, DropUser:
		payload = []byte(e.Name)
	case putReset:
		payload = appendReset(payload, &e)
	case PutOffset, PutFloor, QueueEnd, dropPending:
		payload = appendText(payload, e.Name)
		if e.Kind == PutOffset {
			payload = appendText(payload, e.Topic)
		}
		payload = appendPosition(payload, e.Queue, e.offset)
	case releasePending, restorePending, backlogKnown, backlogWords, backlogSpan, clockStamp, discardedWords:
		payload = appendPending(nil, &e)
	case popUpdate, popDeadLetters, putRequestMode:
		payload = appendPop(nil, &e)
	case putSubscription, putDatedSubscription:
		payload = appendSubscription(payload, OffsetKey{e.Name, e.Topic}, e.subscription)
	case putQueueState:
		payload = appendQueueState(payload, OffsetKey{e.Name, e.Topic}, e.Queue, *e.queueState)
	case PutLock:
		payload = appendLock(payload, LockKey{e.Name, e.Topic, e.Queue}, e.Client)
	default:
		payload = appendVersion(nil, e.Version)
	}
	return appendFramed(b, e.Kind, payload)
}

func appendEntries(b []byte, entries ...Entry) []byte {
	for i := range entries {
		b = appendEntry(b, entries[i])
	}
	return b
}

func appendFramed(b []byte, kind Kind, payload []byte) []byte {
	if need := 1 + binary.MaxVarintLen32 + len(payload); cap(b)-len(b) < need {
		b = slices.Grow(b, max(need, len(b))) // append would copy megabytes five times as often
	}
	return append(binary.AppendUvarint(append(b, byte(kind)), uint64(len(payload))), payload...)
}

// framedSize is the size of an entry whose payload has so many bytes.
func framedSize(payload int) int {
	return 1 + len(binary.AppendUvarint(nil, uint64(payload))) + payload
}

func appendPosition(b []byte, queue int32, offset int64) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(b, uint64(uint32(queue))), uint64(offset))
}

func appendText(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendVersion(b []byte, v wire.DataVersion) []byte {
	b = binary.AppendUvarint(b, uint64(v.StateVersion))
	b = binary.AppendUvarint(b, uint64(v.Timestamp))
	return binary.AppendUvarint(b, uint64(v.Counter))
}

func checkVersion(version uint8) error {
	if version != metaVersion {
		return fmt.Errorf("metadata format %d, this broker reads %d: run the same version on all members", version, metaVersion)
	}
	return nil
}

// decodeEntries reads every entry of a record body behind its header.
func decodeEntries(version uint8, b []byte) ([]Entry, error) {
	if err := checkVersion(version); err != nil {
		return nil, err
	}
	out := make([]Entry, 0, countEntries(b))
	err := eachEncoded(b, func(kind Kind, payload []byte) error {
		e, err := decodeEntry(kind, payload)
		out = append(out, e)
		return err
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// eachEncoded visits entries without decoding them, up to the first error.
func eachEncoded(b []byte, visit func(kind Kind, payload []byte) error) error {
	for r := (varint.Reader{Rest: b}); len(r.Rest) > 0; {
		kind, payload := Kind(r.Byte()), r.Bytes(math.MaxUint64)
		if r.Err != nil {
			return errMetaShort
		}
		if err := visit(kind, payload); err != nil {
			return err
		}
	}
	return nil
}

func countEntries(b []byte) (n int) {
	for r := (varint.Reader{Rest: b}); len(r.Rest) > 0 && r.Err == nil; n++ {
		r.Byte()
		r.Bytes(math.MaxUint64)
	}
	return n
}

func decodeEntry(kind Kind, p []byte) (e Entry, err error) {
	e.Kind = kind
	switch kind {
	case PutTopic:
		err = wire.UnmarshalBody(p, &e.config)
		e.Name = e.config.TopicName
	case PutUser, putRules, dropRules:
		return decodeUser(e, p)
	case PutGroup:
		e.Group = wire.NewSubscriptionGroup("") // members an older version did not write keep their default
		err = wire.UnmarshalBody(p, &e.Group)
		e.Name = e.Group.GroupName
	case DropTopic, DropGroup, DropOffsets, DropFloors, DropUser:
		e.Name = string(p)
	case PutOverrides:
		return Entry{Kind: kind, Name: string(p)}, nil
	case putOffsetRun:
		return decodeOffsetRun(e, p)
	case putReset:
		return decodeReset(e, p)
	case PutOffset, PutFloor, QueueEnd, dropPending:
		return decodeOffset(e, p)
	case releasePending, restorePending, backlogKnown, backlogWords, backlogSpan, clockStamp, discardedWords:
		return decodePending(e, p)
	case popUpdate, popDeadLetters, putRequestMode:
		return decodePop(e, p)
	case putSubscription, putDatedSubscription, putQueueState:
		return decodeSubscription(e, p)
	case PutLock:
		return decodeLock(e, p)
	case TopicVersion, GroupVersion, OffsetVersion:
		return decodeVersion(e, p)
	default:
		return e, fmt.Errorf("metadata entry kind %d is unknown to this version", kind)
	}
	if err == nil && (e.Name == "" || len(e.Name) > MaxMetaName) {
		err = fmt.Errorf("metadata entry kind %d has a name of %d bytes", kind, len(e.Name))
	}
	return e, err
}

func decodeOffset(e Entry, p []byte) (Entry, error) {
	r := varint.Reader{Rest: p}
	e.Name = string(r.Bytes(MaxMetaName))
	if e.Kind == PutOffset {
		e.Topic = string(r.Bytes(MaxMetaName))
	}
	queue, offset := r.Uint(names.MaxQueues-1), r.Uint(math.MaxInt64)
	if r.Err != nil || len(r.Rest) > 0 || e.Name == "" || e.Kind == PutOffset && e.Topic == "" {
		return e, errMetaShort
	}
	e.Queue, e.offset = int32(queue), int64(offset)
	return e, nil
}

func decodeVersion(e Entry, p []byte) (Entry, error) {
	r := varint.Reader{Rest: p}
	e.Version.StateVersion = int64(r.Uint(math.MaxUint64))
	e.Version.Timestamp = int64(r.Uint(math.MaxUint64))
	e.Version.Counter = int64(r.Uint(math.MaxUint64))
	if r.Err != nil || len(r.Rest) > 0 {
		return e, errMetaShort
	}
	return e, nil
}

// deltaBodies encodes entries as one or more delta bodies of at most limit bytes.
// Splitting is harmless: entries are independent, and their records follow each
// other in the log.
func deltaBodies(entries []Entry, limit int) [][]byte {
	return splitBodies(appendEntries(nil, entries...), storage.MetaHeader{Version: metaVersion}, limit)
}

// checkpointParts splits a whole encoded state into the parts of one checkpoint.
// The id only has to differ between neighbouring checkpoints: the log offset it is
// written at.
func checkpointParts(encoded []byte, id uint64, limit int) [][]byte {
	bodies := splitBodies(encoded, storage.MetaHeader{Version: metaVersion, Checkpoint: true, ID: id, Part: 1, Parts: 1}, limit)
	for i := range bodies { // the number of parts is known only now
		h := storage.MetaHeader{Version: metaVersion, Checkpoint: true, ID: id, Part: uint32(i + 1), Parts: uint32(len(bodies))}
		copy(bodies[i], h.Append(nil))
	}
	return bodies
}

// splitBodies divides encoded entries among bodies. An entry above the limit gets a body of its own.
func splitBodies(encoded []byte, h storage.MetaHeader, limit int) (out [][]byte) {
	body := func(entries []byte) []byte {
		return append(h.Append(make([]byte, 0, storage.MetaHeaderBytes+len(entries))), entries...)
	}
	from, room := 0, limit-storage.MetaHeaderBytes
	for r := (varint.Reader{Rest: encoded}); len(r.Rest) > 0 && len(encoded)-from > room; {
		at := len(encoded) - len(r.Rest)
		r.Byte()
		r.Bytes(math.MaxUint64)
		if len(encoded)-len(r.Rest)-from > room && at > from {
			out, from = append(out, body(encoded[from:at])), at
		}
	}
	return append(out, body(encoded[from:]))
}
