package metadata

import (
	"slices"
	"strconv"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/wire"
)

// jsonTables are the tables as Java's files in the store (M10): caches, written so that
// a Java broker finds them at most an interval old after a crash, and as new as the log
// after a clean stop. No Lockstep broker reads what it wrote itself.
type jsonTables struct {
	stale   bool          // a metadata record has come since they were written
	due     node.Time     // when they are written; 0 while they are not stale
	written tableVersions // what they hold
	rests   tableRests
}

// A table is written whole, however little has changed. So a large one rests after a write, for a time that
// grows with it: from 5 s to maxTableRest at 3 MB.
const (
	smallTableBytes  = 250_000
	restPerTableByte = 20 * time.Microsecond
	maxTableRest     = time.Minute
)

// tableRests say until when a change of each table causes no write. It still goes along with another table.
type tableRests struct{ topics, groups, offsets node.Time }

// tableVersions tell whether a table has changed.
type tableVersions struct {
	topics, groups wire.DataVersion
	offsets        offsetsRevision
}

// offsetsRevision changes whenever an offset does. The data version alone misses pop records, which carry
// none. They must not raise it either: it is compared with the versions of other releases and of RocketMQ.
type offsetsRevision struct {
	version wire.DataVersion
	popEnd  ha.LogOffset
}

func (st *State) offsetsRevision() offsetsRevision {
	return offsetsRevision{st.OffsetsVersion, st.popEnd}
}

// SettleJSONTables writes the tables that have changed, once in an interval and on
// every role: whose store a Java broker opens next is not known.
func (md *Tables) SettleJSONTables() {
	t := &md.tables
	if !t.stale {
		return
	}
	if t.due == 0 {
		t.due = md.env.Now.Mono.Add(md.o.FlushConsumerOffsetInterval)
	}
	if md.env.Now.Mono >= t.due && md.env.Now.Mono >= md.jsonTablesDeadline() {
		md.WriteJSONTables()
	}
}

// jsonTablesWait reports that a fact has to come first. What a cut may still take back
// is not written: a consumer's offset must not lie behind the end of its queue (M2).
func (md *Tables) jsonTablesWait() bool {
	return !md.store.TakesCaches() || md.meta.end > min(md.log.Confirm(), md.log.Durable())
}

// jsonTablesDeadline is when they are written next.
func (md *Tables) jsonTablesDeadline() node.Time {
	if !md.tables.stale || md.jsonTablesWait() {
		return node.Never
	}
	t, rested := &md.tables, node.Never
	if md.meta.TopicsVersion != t.written.topics {
		rested = t.rests.topics
	}
	if md.meta.GroupsVersion != t.written.groups {
		rested = min(rested, t.rests.groups)
	}
	if md.meta.offsetsRevision() != t.written.offsets {
		rested = min(rested, t.rests.offsets)
	}
	if rested == node.Never {
		return t.due // nothing is written, but they are no longer stale
	}
	return max(t.due, rested)
}

// saveTable returns the end of the table's rest.
func (md *Tables) saveTable(slot commitlog.SaveSlot, text []byte) node.Time {
	md.store.Save(slot, text)
	if len(text) <= smallTableBytes {
		return 0
	}
	return md.env.Now.Mono.Add(min(time.Duration(len(text))*restPerTableByte, maxTableRest))
}

// WriteJSONTables writes the tables that have changed. Those of a Java broker that are
// not published yet exist nowhere else and stay, and a suspect store is left as it is.
// A slave that has begun in the middle of the log has only some rows until its first checkpoint. It
// must not write those, because the checkpoint can bring the others under the same versions.
func (md *Tables) WriteJSONTables() {
	t := &md.tables
	t.stale, t.due = false, 0
	if len(md.imports) > 0 || md.store.Suspect() != "" || !md.meta.whole() {
		return
	}
	now := tableVersions{md.meta.TopicsVersion, md.meta.GroupsVersion, md.meta.offsetsRevision()}
	if now.topics != t.written.topics {
		t.rests.topics = md.saveTable(commitlog.SaveTopics, md.TopicListing().Fill(wire.MarshalBody(wire.TopicConfigWrapper{DataVersion: now.topics})))
	}
	if now.groups != t.written.groups {
		t.rests.groups = md.saveTable(commitlog.SaveGroups, md.GroupListing().Fill(wire.MarshalBody(wire.GroupConfigWrapper{DataVersion: now.groups})))
	}
	if now.offsets != t.written.offsets {
		t.rests.offsets = md.saveTable(commitlog.SaveOffsets, md.meta.offsetsText(nil))
	}
	t.written = now
}

// offsetsText is the offset table in Java's layout. It changes all the time, and with
// thousands of topics wire.MarshalBody would hold up the broker for tens of milliseconds.
// Pending offsets replace those of the state.
func (st *State) offsetsText(pending map[OffsetKey]*pendingRow) []byte {
	var fresh []*offsetRow
	for k := range pending { // tidy:unordered sorted below
		if st.Offsets[k] == nil {
			fresh = append(fresh, &offsetRow{key: k})
		}
	}
	slices.SortFunc(fresh, byRowKey)
	rows := mergeKeys(st.offsetRows(), fresh, byRowKey)
	b := append(make([]byte, 0, withSlack(st.offsetsTextBytes)), `{"dataVersion":`...)
	b = append(append(b, wire.MarshalBody(st.OffsetsVersion)...), `,"offsetTable":{`...)
	for i, row := range rows {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(wire.AppendText(b, row.key.Topic+"@"+row.key.Group), ":{"...)
		first := true
		for queue, off := range pending[row.key].over(row.offsets) {
			if off == NoOffset {
				continue
			}
			if !first {
				b = append(b, ',')
			}
			first = false
			b = append(strconv.AppendInt(append(b, '"'), int64(queue), 10), `":`...)
			b = strconv.AppendInt(b, off, 10)
		}
		b = append(b, '}')
	}
	st.offsetsTextBytes = len(b)
	return append(b, "}}"...)
}

// TablesNotSaved notes that a table or a slave's hint found no room: all are written again later.
func (md *Tables) TablesNotSaved() {
	md.tables = jsonTables{stale: true}
	md.hintChanged()
}
