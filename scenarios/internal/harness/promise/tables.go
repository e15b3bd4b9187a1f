package promise

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/internal/varint"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/storage"
)

// Row names a row of a broker's tables, such as "topic orders".
type Row string

// Change is a row that a metadata record changed. The value "" removes it.
type Change struct {
	At    ha.LogOffset
	Row   Row
	Value string
}

// TopicRow has the JSON of a topic.
func TopicRow(name string) Row { return Row("topic " + name) }

// GroupRow has the JSON of a consumer group.
func GroupRow(name string) Row { return Row("group " + name) }

// UserRow has an encoded user.
func UserRow(name string) Row { return Row("user " + name) }

// FloorRow has the offset below which a queue's messages belong to a deleted topic.
func FloorRow(q QueueKey) Row { return Row("floor " + q.Topic + " " + strconv.Itoa(int(q.ID))) }

// offsetsRow stands for all offsets of a group.
func offsetsRow(group string) Row { return Row("offsets " + group) }

// QueueRow is the "offset", "reset" or "lock" of a group on a queue.
func QueueRow(kind, group, topic string, queue int32) Row {
	return Row(kind + " " + group + " " + topic + " " + strconv.Itoa(int(queue)))
}

// releaseRow is the end of a pending message. Its value is the place of the copy, or dropped.
func releaseRow(topic string, queue int32, offset int64) Row {
	return Row("release " + place(topic, queue, offset))
}

func place(topic string, queue int32, offset int64) string {
	return fmt.Sprintf("%s %d %d", topic, queue, offset)
}

// The rows that exist once. A version has its state version, timestamp and counter.
const (
	OverridesRow      Row = "overrides"
	TopicsVersionRow  Row = "version topics"
	GroupsVersionRow  Row = "version groups"
	OffsetsVersionRow Row = "version offsets"
)

const dropped = "dropped"

// tables is the judge's own model of the metadata records, written apart from the broker's.
type tables struct {
	rows  map[Row]string
	cache *rowCache
	// complete is set if rows has every row: the log was read from its start or from a checkpoint, and no record
	// since then was torn or skipped.
	complete bool
	partial  *tables              // the checkpoint whose parts are being read
	nextPart uint32               // the part of it that must come next
	at       ha.LogOffset         // the record that is being applied
	changes  []Change             // what that record has changed so far
	inFlight map[popQueue][]int64 // ascending offsets
	ends     map[QueueKey]int64   // where checkpoints say that queues have ended
	// base is where the newest complete checkpoint begins, or 0. A broker needs the log from there on to derive the rows.
	base ha.LogOffset
}

// entryKind is the number of a metadata entry in the log.
type entryKind byte

// The kinds that change a row. The numbers are those of metadata.Kind in the broker.
const (
	entryTopic          entryKind = 1
	entryTopicDeleted   entryKind = 2
	entryGroup          entryKind = 3
	entryGroupDeleted   entryKind = 4
	entryOffset         entryKind = 5
	entryOffsetsDeleted entryKind = 6
	entryTopicsVersion  entryKind = 7
	entryGroupsVersion  entryKind = 8
	entryOffsetsVersion entryKind = 9
	entryFloor          entryKind = 10
	entryFloorsDeleted  entryKind = 11
	entryQueueEnd       entryKind = 12
	entryLock           entryKind = 13
	entryRelease        entryKind = 14
	entryUser           entryKind = 24
	entryUserDeleted    entryKind = 25
	entryOverrides      entryKind = 28
	entryReset          entryKind = 29
	entryPop            entryKind = 31
	entryDeadLetters    entryKind = 32
	entryRequestMode    entryKind = 33
	entryRulesAdded     entryKind = 35
	entryRulesRemoved   entryKind = 36
	entryOffsetRun      entryKind = 48
)

// entryKinds says what each entry does. Kinds that are not listed change no row.
var entryKinds = map[entryKind]func(t *tables, payload []byte){
	entryTopic: func(t *tables, p []byte) {
		value := string(p)
		t.set(t.cache.topic(value), value)
	},
	entryTopicDeleted: func(t *tables, p []byte) {
		t.set(TopicRow(string(p)), "")
		gone := func(_, topic string) bool { return topic == string(p) }
		t.dropOffsets(gone)
		t.dropModes(gone)
	},
	entryGroup: func(t *tables, p []byte) {
		value := string(p)
		t.set(t.cache.group(value), value)
	},
	entryGroupDeleted: func(t *tables, p []byte) {
		t.set(GroupRow(string(p)), "")
		t.dropModes(func(group, _ string) bool { return group == string(p) })
	},
	entryOffset: func(t *tables, p []byte) {
		r := fields{varint.Reader{Rest: p}}
		q, offset := popQueue{r.text(), r.text(), r.queue()}, r.offset()
		t.set(QueueRow("offset", q.group, q.topic, q.id), strconv.FormatInt(offset, 10))
		t.commitFlights(q, offset)
	},
	entryOffsetsDeleted: func(t *tables, p []byte) {
		t.dropOffsets(func(group, _ string) bool { return group == string(p) })
		t.changes = append(t.changes, Change{t.at, offsetsRow(string(p)), dropped})
	},
	entryTopicsVersion:  func(t *tables, p []byte) { t.setVersion(TopicsVersionRow, p) },
	entryGroupsVersion:  func(t *tables, p []byte) { t.setVersion(GroupsVersionRow, p) },
	entryOffsetsVersion: func(t *tables, p []byte) { t.setVersion(OffsetsVersionRow, p) },
	entryFloor: func(t *tables, p []byte) {
		r := fields{varint.Reader{Rest: p}}
		t.set(FloorRow(QueueKey{r.text(), r.queue()}), strconv.FormatInt(r.offset(), 10))
	},
	entryFloorsDeleted: func(t *tables, p []byte) {
		for _, row := range slices.Sorted(maps.Keys(t.rows)) {
			if strings.HasPrefix(string(row), "floor "+string(p)+" ") {
				t.set(row, "")
			}
		}
	},
	entryQueueEnd: func(t *tables, p []byte) {
		r := fields{varint.Reader{Rest: p}}
		q := QueueKey{r.text(), r.queue()}
		t.ends[q] = r.offset()
	},
	entryLock: func(t *tables, p []byte) {
		r := fields{varint.Reader{Rest: p}}
		t.set(QueueRow("lock", r.text(), r.text(), r.queue()), r.text())
	},
	entryRelease: func(t *tables, p []byte) {
		r := fields{varint.Reader{Rest: p}}
		holder, queue, target := r.text(), r.queue(), r.text()
		c := Change{t.at, releaseRow(holder, queue, r.offset()), dropped}
		if target != "" {
			c.Value = place(target, r.queue(), r.offset())
		}
		t.changes = append(t.changes, c)
	},
	entryUser: func(t *tables, p []byte) {
		if u, err := acl.DecodeUser(p); err == nil {
			t.set(UserRow(u.Name), string(p))
		}
	},
	entryUserDeleted: func(t *tables, p []byte) { t.set(UserRow(string(p)), "") },
	entryOverrides:   func(t *tables, p []byte) { t.set(OverridesRow, string(p)) },
	entryReset: func(t *tables, p []byte) {
		r := fields{varint.Reader{Rest: p}}
		q := popQueue{r.text(), r.text(), r.queue()}
		target := strconv.FormatInt(r.offset(), 10)
		t.changes = append(t.changes, Change{t.at, QueueRow("reset", q.group, q.topic, q.id), target})
		if len(t.inFlight[q]) > 0 { // they held the offset at the first of them
			t.endFlights(q, math.MaxInt64)
			t.set(QueueRow("offset", q.group, q.topic, q.id), target)
		}
	},
	entryPop:         func(t *tables, p []byte) { t.popUpdate(p, false) },
	entryDeadLetters: func(t *tables, p []byte) { t.popUpdate(p, true) },
	entryRequestMode: func(t *tables, p []byte) {
		m := FromJSON[wire.RequestMode](string(p))
		t.set(ModeRow(m.ConsumerGroup, m.Topic), string(p))
	},
	entryRulesAdded:   func(t *tables, p []byte) { t.changeUser(p, withPart) },
	entryRulesRemoved: func(t *tables, p []byte) { t.changeUser(p, withoutPart) },
	entryOffsetRun: func(t *tables, p []byte) {
		r := fields{varint.Reader{Rest: p}}
		group, topic := r.text(), r.text()
		for queue := r.queue(); len(r.Rest) > 0 && r.Err == nil; queue++ {
			if offset := r.offset() - 1; offset >= 0 {
				t.set(QueueRow("offset", group, topic, queue), strconv.FormatInt(offset, 10))
			}
		}
	},
}

// setVersion takes the data version of a table. A checkpoint also lists one that was never set.
func (t *tables) setVersion(row Row, payload []byte) {
	r := varint.Reader{Rest: payload}
	number := func() int64 { return int64(r.Uint(math.MaxUint64)) }
	if v := (wire.DataVersion{StateVersion: number(), Timestamp: number(), Counter: number()}); v != (wire.DataVersion{}) {
		t.set(row, fmt.Sprint(v.StateVersion, v.Timestamp, v.Counter))
	}
}

// changeUser applies an entry that holds only some of a user's rules to the stored user. change adds or removes them.
func (t *tables) changeUser(payload []byte, change func(u, part *acl.User) (*acl.User, error)) {
	part := storedUser(string(payload))
	old := t.rows[UserRow(part.Name)]
	if old == "" && t.complete {
		return
	}
	u := part.Drop(part) // the start of the log is gone, so the user's other rules are unknown
	if old != "" {
		u = storedUser(old)
	}
	if next, err := change(u, part); err == nil {
		t.set(UserRow(part.Name), string(next.Encode()))
	}
}

func withPart(u, part *acl.User) (*acl.User, error) {
	next := *part
	next.Rules = u.Rules
	return next.WithRules(part.ACL("").Policies)
}

func withoutPart(u, part *acl.User) (_ *acl.User, err error) {
	for _, p := range part.ACL("").Policies {
		for _, e := range p.Entries {
			u, err = u.WithoutRule(e.Resource, p.PolicyType)
			if err != nil {
				return nil, err
			}
		}
	}
	return u, nil
}

type fields struct{ varint.Reader }

func (f *fields) text() string  { return string(f.Bytes(math.MaxInt32)) }
func (f *fields) queue() int32  { return int32(f.Uint(math.MaxInt32)) }
func (f *fields) offset() int64 { return int64(f.Uint(math.MaxInt64)) }

// FromJSON returns the zero value for a text that does not decode.
func FromJSON[T any](text string) (v T) {
	if wire.UnmarshalBody([]byte(text), &v) != nil {
		return *new(T)
	}
	return v
}

func (t *tables) set(row Row, value string) {
	if t.rows[row] == value && t.complete {
		return
	}
	t.rows[row] = value
	if value == "" {
		delete(t.rows, row)
	}
	t.changes = append(t.changes, Change{t.at, row, value})
}

func (t *tables) dropOffsets(gone func(group, topic string) bool) {
	for _, row := range slices.Sorted(maps.Keys(t.rows)) {
		if words := strings.Fields(string(row)); words[0] == "offset" && len(words) == 4 && gone(words[1], words[2]) {
			t.set(row, "")
			id, _ := strconv.ParseInt(words[3], 10, 32)
			t.endFlights(popQueue{words[1], words[2], int32(id)}, math.MaxInt64)
		}
	}
}

// apply takes the body of the metadata record at an offset. A checkpoint must repeat the rows as they are.
func (t *tables) apply(at ha.LogOffset, body []byte) (changes []Change, differs string) {
	h, entries, ok := storage.ParseMetaHeader(body)
	t.at, t.changes = at, nil
	switch {
	case !ok:
	case !h.Checkpoint:
		t.partial = nil
		t.read(entries)
	case h.Part == 1 || (t.partial != nil && h.Part == t.nextPart):
		if h.Part == 1 {
			t.partial = &tables{rows: make(map[Row]string, len(t.rows)), cache: t.cache, ends: t.ends, base: at}
		}
		t.partial.read(entries)
		t.nextPart = h.Part + 1
		if h.Part == h.Parts {
			t.inFlight, t.base = t.partial.inFlight, t.partial.base
			differs = t.replace(t.partial.rows)
		}
	}
	return t.changes, differs
}

func (t *tables) read(entries []byte) {
	for r := (varint.Reader{Rest: entries}); len(r.Rest) > 0 && r.Err == nil; {
		do := entryKinds[entryKind(r.Byte())]
		payload := r.Bytes(math.MaxInt32)
		if do != nil && r.Err == nil {
			do(t, payload)
		}
	}
}

func (t *tables) replace(rows map[Row]string) (differs string) {
	if maps.Equal(t.rows, rows) {
		t.partial, t.complete = nil, true
		return ""
	}
	both := maps.Clone(t.rows)
	maps.Copy(both, rows)
	for _, row := range slices.Sorted(maps.Keys(both)) {
		if t.rows[row] != rows[row] {
			// A master raises the versions in its first checkpoint.
			if t.complete && differs == "" && !strings.HasPrefix(string(row), "version ") {
				differs = fmt.Sprintf("the checkpoint at %d says that %s is %q, the records before it say %q", t.at, row, rows[row], t.rows[row])
			}
			t.set(row, rows[row])
		}
	}
	t.partial, t.complete = nil, true
	return differs
}

// describe prints a row as Broker.Derived does, or "" if that has no such row.
func describe(row Row, value string) string {
	switch kind, _, _ := strings.Cut(string(row), " "); kind {
	case "topic":
		return fmt.Sprintf("topic %+v", FromJSON[wire.TopicConfig](value))
	case "group":
		return "group " + string(wire.MarshalBody(FromJSON[wire.SubscriptionGroupConfig](value)))
	case "user":
		u := storedUser(value)
		return fmt.Sprintf("user %+v %+v", u.Info(), u.ACL("").Policies)
	case "offset", "lock":
		return string(row) + ": " + value
	}
	return ""
}

// Derivations lets the checks of one instant share what each broker has derived.
type Derivations map[*broker.Broker][]string

func (d Derivations) of(b *broker.Broker) []string {
	if d[b] == nil {
		d[b] = b.Derived()
	}
	return d[b]
}

// CheckTables demands that a broker's tables are what the log on its disk says (M1). It reports false
// if the disk has yet to catch up with the broker.
func (w *Watch) CheckTables(name string, rows Derivations) bool {
	b, _ := w.world.Machine(name).(*broker.Broker)
	if b == nil {
		return true
	}
	log, status := w.Log(name), b.Status()
	if log.end != status.End || status.Written != status.End || status.Cutting {
		return false
	}
	if !log.tables.complete {
		w.skips(checker.Tables, true)
		return true
	}
	if w.broker(name).awaitsCheckpoint(w.truth.MinOffset(log.group, log.id), ha.LogOffset(w.setup.SegmentBytes), status.Serving) {
		judge.Exempt(w.judge, judge.LostCheckpoint)
		return true
	}
	w.judge.Checks.Made(checker.Tables)
	var want []string
	for row, value := range log.tables.rows {
		if text := w.rows.describe(row, value); text != "" {
			want = append(want, text)
		}
	}
	got := slices.DeleteFunc(slices.Clone(rows.of(b)), func(text string) bool {
		kind, _, _ := strings.Cut(text, " ")
		return !slices.Contains([]string{"topic", "group", "user", "offset", "lock"}, kind)
	})
	if why := RowsDiffer(slices.Sorted(slices.Values(want)), got); why != "" {
		w.fail("tables-differ", "%s, compared with its log: %s", name, why)
	}
	return true
}

// awaitsCheckpoint reports a slave whose last checkpoint has gone with a damaged segment (R9). Like a new slave,
// it has no tables until it copies the next one. A master must have them, and so must a slave whose damage lay elsewhere (M3).
func (b *brokerState) awaitsCheckpoint(first, segmentBytes ha.LogOffset, serving bool) bool {
	return !serving && b.damaged.tookCheckpoint(b.log.tables.base, first, segmentBytes)
}

// RowsDiffer names the first row that only one of two sorted tables has, or is "".
func RowsDiffer(want, got []string) string {
	for i := range max(len(want), len(got)) {
		switch {
		case i >= len(got) || (i < len(want) && want[i] < got[i]):
			return "missing: " + want[i]
		case i >= len(want) || got[i] < want[i]:
			return "extra: " + got[i]
		}
	}
	return ""
}

// CheckReplica demands that a slave has derived the same as its master, as soon as their logs are equal.
// A later checkpoint would hide what a truncation or a restart left behind. It reports false if the logs differ.
func (w *Watch) CheckReplica(slave, master string, rows Derivations) bool {
	a, _ := w.world.Machine(slave).(*broker.Broker)
	b, _ := w.world.Machine(master).(*broker.Broker)
	if a == nil || b == nil {
		return true
	}
	end := b.Status().End
	if a.Status().End != end || a.Status().Epoch != b.Status().Epoch || a.Status().Cutting {
		return false
	}
	ours, theirs := w.Log(slave), w.Log(master)
	if ours.end != end || theirs.end != end || !bytes.Equal(ours.lastBytes, theirs.lastBytes) || !ours.tables.complete {
		return false
	}
	w.judge.Checks.Made(checker.ReplicaTables)
	if why := RowsDiffer(rows.of(b), rows.of(a)); why != "" {
		w.fail("replica-differs", "%s and its master %s have one log up to %d: %s", slave, master, end, why)
	}
	return true
}
