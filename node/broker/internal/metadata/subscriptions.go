package metadata

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"lockstep/internal/ha"
	"lockstep/internal/varint"
	"lockstep/node/broker/internal/names"
)

// The entry kinds of the table of subscriptions. All begin with group and topic.
const (
	// putSubscription goes on with Subscription.Started, and for each filter its digest, 1 for SQL92, and its text.
	putSubscription Kind = 49
	// putQueueState goes on with the queue, the start plus one or 0, the number of readers, for each its client,
	// filter and version, and for each mark its filter and offset.
	putQueueState Kind = 50
	// putDatedSubscription is putSubscription with Subscription.StartMillis and Subscription.oldQueues after Started.
	putDatedSubscription Kind = 51
)

// MaxFilters bounds the filters that are remembered for a group and topic.
const MaxFilters = 32

// MaxReaders bounds QueueState.Readers.
const MaxReaders = 4

// Subscription is what a consumer group has subscribed of a topic. Package position explains how it is used.
// Only this package changes it.
type Subscription struct {
	// Started is the group's start in the log, or 0 while that is not fixed. Tables.StartOf says what it means in a queue.
	Started ha.LogOffset
	// StartMillis is the wall time of that start. It is 0 in one that was fixed below feature.StartByLogOffset.
	StartMillis int64
	Filters     []Filter
	Queues      []QueueState // by id; those beyond it have the zero value
	// End is behind the record that has stored Started and Filters. It is 0 while they are only in memory.
	End ha.LogOffset

	oldQueues int32   // The queues with lower ids begin at Started, and the others at their first messages.
	located   []int64 // where Started lies in each of those, or nil; see locate.go
}

func (s *Subscription) kind() Kind {
	if s.StartMillis != 0 {
		return putDatedSubscription
	}
	return putSubscription
}

// QueueState is a group's state in one queue, beside its offset.
type QueueState struct {
	Start    int64 // where the group begins at the latest; the first commit removes it
	HasStart bool
	Readers  []Reader // who has last begun at a mark, the oldest first
	Marks    []Mark
}

// Reader names a member and its subscription.
type Reader struct {
	Client  uint64 // a hash of its id
	Filter  FilterDigest
	Version int64 // of the subscription, and not negative
}

// Mark is a filter's own offset: the group needs no earlier message that the filter selects.
type Mark struct {
	Filter FilterDigest
	Offset int64
}

// Differs reports that the group has several filters for the topic. s may be nil.
func (s *Subscription) Differs() bool { return s != nil && len(s.Filters) > 1 }

// Find returns the index of a filter, or -1. s may be nil.
func (s *Subscription) Find(digest FilterDigest) int {
	if s == nil {
		return -1
	}
	return slices.IndexFunc(s.Filters, func(f Filter) bool { return f.Digest == digest })
}

// Queue returns the state of a queue. s may be nil.
func (s *Subscription) Queue(id int32) QueueState {
	if s == nil || id < 0 || int(id) >= len(s.Queues) {
		return QueueState{}
	}
	return s.Queues[id]
}

// Mark returns a filter's mark, if it has one.
func (q QueueState) Mark(digest FilterDigest) (offset int64, marked bool) {
	for _, m := range q.Marks {
		if m.Filter == digest {
			return m.Offset, true
		}
	}
	return 0, false
}

func (q QueueState) equal(o QueueState) bool {
	return q.Start == o.Start && q.HasStart == o.HasStart && slices.Equal(q.Readers, o.Readers) && slices.Equal(q.Marks, o.Marks)
}

func (q QueueState) empty() bool { return q.equal(QueueState{}) }

// What the table is charged, in bytes. It covers both memory and a checkpoint.
const (
	subscriptionOverhead = 160
	filterOverhead       = 32
	queueStateOverhead   = 64
	readerBytes          = 32
	markBytes            = 20
	locatedBytes         = 8
)

func (k OffsetKey) nameBytes() int { return len(k.Group) + len(k.Topic) }

func filterBytes(filters []Filter) (n int) {
	for _, f := range filters {
		n += filterOverhead + len(f.Text)
	}
	return n
}

func (q QueueState) bytes(k OffsetKey) int {
	if q.empty() {
		return 0
	}
	return k.nameBytes() + readerBytes*len(q.Readers) + markBytes*len(q.Marks)
}

func (s *Subscription) bytes(k OffsetKey) int {
	n := subscriptionOverhead + k.nameBytes() + filterBytes(s.Filters) + queueStateOverhead*len(s.Queues) + locatedBytes*int(s.oldQueues)
	for _, q := range s.Queues {
		n += q.bytes(k)
	}
	return n
}

// setQueue returns by how many bytes the row has grown. The list never ends with an empty state.
func (s *Subscription) setQueue(k OffsetKey, id int32, q QueueState) (growth int) {
	growth = q.bytes(k) - s.Queue(id).bytes(k)
	before := len(s.Queues)
	for int(id) >= len(s.Queues) {
		s.Queues = append(s.Queues, QueueState{})
	}
	s.Queues[id] = q
	for len(s.Queues) > 0 && s.Queues[len(s.Queues)-1].empty() {
		s.Queues = s.Queues[:len(s.Queues)-1]
	}
	if len(s.Queues) == 0 {
		s.Queues = nil
	}
	return growth + queueStateOverhead*(len(s.Queues)-before)
}

// subscriptionTable is the replicated table.
type subscriptionTable struct {
	rows  map[OffsetKey]*Subscription
	order keyOrder[OffsetKey]
	bytes int
	// unlocated has rows that have got a start or an offset, until Tables.SettleStarts takes them.
	unlocated []OffsetKey
}

func (t *subscriptionTable) open(k OffsetKey) *Subscription {
	s := t.rows[k]
	if s != nil {
		return s
	}
	if t.rows == nil {
		t.rows = map[OffsetKey]*Subscription{}
	}
	s = &Subscription{}
	t.rows[k] = s
	t.bytes += s.bytes(k)
	addKey(&t.order, t.rows, k, compareRows)
	return s
}

// apply takes an entry of a record that ends at end.
func (t *subscriptionTable) apply(e *Entry, end ha.LogOffset) {
	k := OffsetKey{e.Name, e.Topic}
	s := t.open(k)
	if e.Kind == putQueueState {
		t.bytes += s.setQueue(k, e.Queue, *e.queueState)
		return
	}
	t.bytes += filterBytes(e.subscription.Filters) - filterBytes(s.Filters)
	t.bytes += s.setStart(e.subscription.Started, e.subscription.StartMillis, e.subscription.oldQueues)
	s.Filters = e.subscription.Filters
	s.End = max(end, 1) // The entries of a checkpoint have no end.
}

// setStart returns by how many bytes the row has grown.
func (s *Subscription) setStart(started ha.LogOffset, millis int64, oldQueues int32) (growth int) {
	growth = locatedBytes * int(oldQueues-s.oldQueues)
	if started != s.Started || oldQueues != s.oldQueues {
		s.located = nil
	}
	s.Started, s.StartMillis, s.oldQueues = started, millis, oldQueues
	return growth
}

// noteLag follows a change of a row whose group has an offset. Statistics then need its start in the other queues.
func (t *subscriptionTable) noteLag(k OffsetKey) {
	if n := len(t.unlocated); t.rows[k].lacksLocation() && (n == 0 || t.unlocated[n-1] != k) {
		t.unlocated = append(t.unlocated, k)
	}
}

// dropStart follows a group's first offset in a queue.
func (t *subscriptionTable) dropStart(k OffsetKey, id int32) {
	t.noteLag(k)
	s := t.rows[k]
	if q := s.Queue(id); q.HasStart {
		t.bytes += s.setQueue(k, id, QueueState{Readers: q.Readers, Marks: q.Marks})
	}
}

// resetQueue follows a reset, which gives up what a filter has missed.
func (t *subscriptionTable) resetQueue(k OffsetKey, id int32) {
	if s := t.rows[k]; s != nil {
		t.bytes += s.setQueue(k, id, QueueState{})
	}
}

func (t *subscriptionTable) drop(match func(OffsetKey) bool) {
	maps.DeleteFunc(t.rows, func(k OffsetKey, s *Subscription) bool {
		if !match(k) {
			return false
		}
		t.bytes -= s.bytes(k)
		t.order.removed = true
		return true
	})
}

// appendRows encodes the table for a checkpoint.
func (t *subscriptionTable) appendRows(b []byte) []byte {
	var payload []byte
	for _, k := range orderedKeys(&t.order, t.rows, compareRows) {
		s := t.rows[k]
		payload = appendSubscription(payload[:0], k, s)
		b = appendFramed(b, s.kind(), payload)
		for id, q := range s.Queues {
			if !q.empty() {
				payload = appendQueueState(payload[:0], k, int32(id), q)
				b = appendFramed(b, putQueueState, payload)
			}
		}
	}
	return b
}

func appendSubscription(b []byte, k OffsetKey, s *Subscription) []byte {
	b = binary.AppendUvarint(appendText(appendText(b, k.Group), k.Topic), uint64(s.Started))
	if s.kind() == putDatedSubscription {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(s.StartMillis)), uint64(s.oldQueues))
	}
	for _, f := range s.Filters {
		sql := byte(0)
		if f.SQL {
			sql = 1
		}
		b = appendText(append(binary.AppendUvarint(b, uint64(f.Digest)), sql), f.Text)
	}
	return b
}

func appendQueueState(b []byte, k OffsetKey, id int32, q QueueState) []byte {
	start := int64(0)
	if q.HasStart {
		start = q.Start + 1
	}
	b = appendPosition(appendText(appendText(b, k.Group), k.Topic), id, start)
	b = binary.AppendUvarint(b, uint64(len(q.Readers)))
	for _, r := range q.Readers {
		b = binary.AppendUvarint(binary.AppendUvarint(b, r.Client), uint64(r.Filter))
		b = binary.AppendUvarint(b, uint64(r.Version))
	}
	for _, m := range q.Marks {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(m.Filter)), uint64(m.Offset))
	}
	return b
}

func decodeSubscription(e Entry, p []byte) (Entry, error) {
	r := &varint.Reader{Rest: p}
	e.Name, e.Topic = string(r.Bytes(MaxMetaName)), string(r.Bytes(MaxMetaName))
	if e.Kind == putQueueState {
		e.Queue = int32(r.Uint(names.MaxQueues - 1))
		e.queueState = readQueueState(r)
	} else {
		e.subscription = readSubscription(r, e.Kind)
	}
	if r.Err != nil || len(r.Rest) > 0 || e.Name == "" || e.Topic == "" || e.subscription != nil && e.subscription.kind() != e.Kind {
		return e, errMetaShort
	}
	return e, nil
}

func readSubscription(r *varint.Reader, kind Kind) *Subscription {
	s := &Subscription{Started: ha.LogOffset(r.Uint(maxNumber))}
	if kind == putDatedSubscription {
		s.StartMillis = int64(r.Uint(maxNumber))
		s.oldQueues = int32(r.Uint(names.MaxQueues))
	}
	for r.Err == nil && len(r.Rest) > 0 && len(s.Filters) < MaxFilters {
		f := Filter{Digest: FilterDigest(r.Uint(math.MaxUint64))}
		f.SQL = r.Uint(1) == 1
		f.Text = string(r.Bytes(maxFilterText))
		s.Filters = append(s.Filters, f)
	}
	return s
}

func readQueueState(r *varint.Reader) *QueueState {
	q := &QueueState{}
	if start := int64(r.Uint(maxNumber)); start > 0 {
		q.Start, q.HasStart = start-1, true
	}
	for range r.Uint(MaxReaders) {
		reader := Reader{Client: r.Uint(math.MaxUint64)}
		reader.Filter = FilterDigest(r.Uint(math.MaxUint64))
		reader.Version = int64(r.Uint(math.MaxInt64))
		q.Readers = append(q.Readers, reader)
	}
	for r.Err == nil && len(r.Rest) > 0 && len(q.Marks) < MaxFilters {
		m := Mark{Filter: FilterDigest(r.Uint(math.MaxUint64))}
		m.Offset = int64(r.Uint(maxNumber))
		q.Marks = append(q.Marks, m)
	}
	return q
}
