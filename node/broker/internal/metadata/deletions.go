package metadata

import (
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/broker/internal/names"
	"lockstep/storage"
)

// dropPending says that the pending messages for a topic that lie below a log offset are never
// delivered. Offset 0 ends the entry. It has the payload of PutFloor, and needs
// feature.PendingDeletion.
const dropPending Kind = 30

// DropPending returns the entry that ends the messages that are now pending for a topic. They
// leave the backlog when they fall due, or when the master purges it.
func (md *Tables) DropPending(topic string) []Entry {
	// A stamp of the group clock precedes the first pending message.
	neverHadPending := md.meta.pending.stamp == (Stamp{}) && len(md.JavaQueues()) == 0
	if md.log.GroupLevel() < feature.PendingDeletion || neverHadPending {
		return nil
	}
	return []Entry{{Kind: dropPending, Name: topic, offset: int64(md.log.End())}}
}

// Dropped reports whether a pending message at a log offset went with its topic or group.
func (st *State) Dropped(topic string, at ha.LogOffset) bool { return at < st.dropped[topic] }

// Deleted reports whether a stored message went with its topic.
func (st *State) Deleted(r *storage.Record) bool {
	if string(r.Topic) == storage.PendingTopic {
		topic, _ := storage.Property(r.Properties, storage.PropRealTopic)
		return st.Dropped(string(topic), r.Physical)
	}
	return r.QueueOffset < st.Floor(string(r.Topic), r.QueueID)
}

// NewestDrop is the log's end at the latest deletion that pending messages may have gone with.
func (st *State) NewestDrop() ha.LogOffset { return st.newestDrop }

func (st *State) dropPending(e *Entry) {
	st.newestDrop = max(st.newestDrop, ha.LogOffset(e.offset))
	st.dropped[e.Name] = ha.LogOffset(e.offset)
	if e.offset == 0 {
		delete(st.dropped, e.Name)
	}
}

func (st *State) droppedEntries() (out []Entry) {
	for _, topic := range names.SortedKeys(st.dropped) {
		out = append(out, Entry{Kind: dropPending, Name: topic, offset: int64(st.dropped[topic])})
	}
	return out
}

// spentDrops ends the entries below which no message is pending any more.
func (st *State) spentDrops(keepFrom ha.LogOffset) (out []Entry) {
	for _, e := range st.droppedEntries() {
		if ha.LogOffset(e.offset) <= keepFrom {
			out = append(out, Entry{Kind: dropPending, Name: e.Name})
		}
	}
	return out
}

// UnusedFloors hides the messages of the queues that belong to no topic.
func (md *Tables) UnusedFloors() (out []Entry) {
	for _, q := range md.log.Queues() {
		_, used := md.Topic(q.Topic())
		if !used && !md.SystemTopic(q.Topic()) && q.ID() < names.MaxQueues && q.Next() > max(q.Min(), md.meta.Floor(q.Topic(), q.ID())) {
			out = append(out, Entry{Kind: PutFloor, Name: q.Topic(), Queue: q.ID(), offset: q.Next()})
		}
	}
	return out
}
