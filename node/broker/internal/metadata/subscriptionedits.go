package metadata

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lockstep/node"
	"lockstep/node/internal/unseen"
	"lockstep/node/wire"
)

// subscriptionEdits holds a master's changes of subscriptions on their way into the log. They count at once. They are
// written before any offset that was committed after them, because that may pass messages which they keep for a filter.
// They stay here while the log is not writable. They die with the role.
type subscriptionEdits struct {
	rows    map[OffsetKey]*editedSubscription
	order   []*editedSubscription // of their first change
	urgent  bool                  // they do not wait for the next batch of commits
	newRows int                   // that the replicated table lacks
	bytes   int                   // of rows
}

// editedSubscription is a changed copy of a row.
type editedSubscription struct {
	Subscription
	key OffsetKey
}

// Subscription returns what a group has subscribed of a topic as of now, or nil. It is valid until the next change.
func (md *Tables) Subscription(k OffsetKey) *Subscription {
	if edited := md.edits.rows[k]; edited != nil {
		return &edited.Subscription
	}
	return md.meta.subscriptions.rows[k]
}

// SubscriptionCount counts the rows.
func (md *Tables) SubscriptionCount() int { return len(md.meta.subscriptions.rows) + md.edits.newRows }

func (md *Tables) subscriptionBytes() int { return md.meta.subscriptions.bytes + md.edits.bytes }

func (md *Tables) maxSubscriptionBytes() int { return md.maxOffsetBytes() / 2 }

// HasRoomFor reports whether a subscription may get a further filter, or a state in so many queues. The group reads on
// without them otherwise. Topics that this broker lacks get only the first half of the table.
func (md *Tables) HasRoomFor(k OffsetKey, f Filter, queues int32) bool {
	rows, bytes := md.SubscriptionCount(), md.subscriptionBytes()
	if _, exists := md.meta.Topics[k.Topic]; !exists {
		return rows < md.o.MaxOffsetRows/2 && bytes < md.maxSubscriptionBytes()/2
	}
	bytes += len(f.Text) + int(queues)*(queueStateOverhead+k.nameBytes()+markBytes)
	if bytes <= md.maxSubscriptionBytes() && (rows < md.o.MaxOffsetRows || md.Subscription(k) != nil) {
		return true
	}
	md.env.LeftOut(unseen.Subscription, wire.CodeSystemBusy, fmt.Sprintf("no room for the start and the filters of group %s in topic %s, "+
		"so a rebalance can skip messages: delete unused groups, or raise maxOffsetRows", k.Group, k.Topic))
	return false
}

func (md *Tables) edit(k OffsetKey) *editedSubscription {
	e := &md.edits
	if row := e.rows[k]; row != nil {
		return row
	}
	row := &editedSubscription{key: k.Detached()}
	if logged := md.meta.subscriptions.rows[k]; logged != nil {
		row.Subscription = *logged
		row.Queues = slices.Clone(logged.Queues)
	} else {
		e.newRows++
	}
	e.bytes += row.bytes(k)
	if e.rows == nil {
		e.rows = map[OffsetKey]*editedSubscription{}
	}
	e.rows[row.key] = row
	e.order = append(e.order, row)
	return row
}

// SetFilters changes a group's filters. They are written as soon as the log admits that.
func (md *Tables) SetFilters(k OffsetKey, filters []Filter) {
	row := md.edit(k)
	next := row.Subscription
	next.Filters = slices.Clone(filters)
	for i := range next.Filters {
		next.Filters[i].Text = strings.Clone(next.Filters[i].Text) // not a frame's
	}
	for range next.Filters {
		if md.TooLarge(subscriptionEntry(k, &next)) == "" {
			break
		}
		longest := slices.MaxFunc(next.Filters, func(a, b Filter) int { return cmp.Compare(len(a.Text), len(b.Text)) })
		next.Filters[next.Find(longest.Digest)].Text = ""
	}
	md.edits.bytes += filterBytes(next.Filters) - filterBytes(row.Filters)
	md.edits.urgent = true
	row.Filters = next.Filters
	row.End = 0
}

// SetQueueState changes a group's state in a queue. It is written with the next commits.
func (md *Tables) SetQueueState(k OffsetKey, id int32, q QueueState) {
	if md.Subscription(k).Queue(id).equal(q) {
		return
	}
	row := md.edit(k)
	md.edits.bytes += row.setQueue(k, id, q)
	md.commits.arm(md.env.Now, md)
}

// settleSubscriptions writes the changes that no batch of commits will take along.
func (md *Tables) settleSubscriptions(now node.Now) {
	if md.edits.urgent || md.commits.due == node.Never {
		md.StoreSubscriptions(now)
	}
}

// StoreSubscriptions writes the changes now if the log admits that, and reports whether it did.
func (md *Tables) StoreSubscriptions(now node.Now) bool {
	writes := len(md.edits.order) > 0 && md.log.Admit(now) == nil
	if writes {
		md.flushSubscriptions(now, everyRow)
	}
	return writes
}

func everyRow(OffsetKey) bool { return true }

// flushSubscriptions writes the chosen rows, each one's queues before its head. If the log is cut between them, no queue
// seems to start at its first message, and no filter seems to have missed nothing.
func (md *Tables) flushSubscriptions(now node.Now, chosen func(OffsetKey) bool) {
	if len(md.edits.order) == 0 {
		return
	}
	var entries []Entry
	for _, row := range md.edits.order {
		if !chosen(row.key) {
			continue
		}
		k, logged := row.key, md.meta.subscriptions.rows[row.key]
		queues := len(row.Queues)
		if logged != nil {
			queues = max(queues, len(logged.Queues))
		}
		for id := range int32(queues) {
			q := row.Queue(id)
			if md.meta.offset(k, id) != NoOffset {
				q.Start, q.HasStart = 0, false
			}
			if !q.equal(logged.Queue(id)) {
				entries = append(entries, Entry{Kind: putQueueState, Name: k.Group, Topic: k.Topic, Queue: id, queueState: &q})
			}
		}
		if row.End == 0 {
			entries = append(entries, subscriptionEntry(k, &row.Subscription))
		}
	}
	md.dropEdits(chosen)
	if len(entries) > 0 {
		md.WriteMeta(now, entries)
	}
}

func subscriptionEntry(k OffsetKey, s *Subscription) Entry {
	return Entry{Kind: s.kind(), Name: k.Group, Topic: k.Topic, subscription: s}
}

// followDeletions does to the changed rows what entries are about to do to the replicated ones.
func (md *Tables) followDeletions(entries []Entry) {
	for i := 0; i < len(entries) && len(md.edits.order) > 0; i++ {
		switch e := &entries[i]; e.Kind {
		case DropGroup, DropOffsets:
			md.dropEdits(func(k OffsetKey) bool { return k.Group == e.Name })
		case DropTopic:
			md.dropEdits(func(k OffsetKey) bool { return k.Topic == e.Name })
		}
	}
}

func (md *Tables) dropEdits(match func(OffsetKey) bool) {
	e := &md.edits
	e.order = slices.DeleteFunc(e.order, func(row *editedSubscription) bool {
		if !match(row.key) {
			return false
		}
		e.bytes -= row.bytes(row.key)
		if md.meta.subscriptions.rows[row.key] == nil {
			e.newRows--
		}
		delete(e.rows, row.key)
		return true
	})
	if len(e.order) == 0 {
		*e = subscriptionEdits{}
	}
}

// resetEdits does to a changed row what a reset does to a replicated one.
func (md *Tables) resetEdits(k OffsetKey, id int32) {
	if row := md.edits.rows[k]; row != nil {
		md.edits.bytes += row.setQueue(k, id, QueueState{})
	}
}

// Detached copies names that may point into a frame.
func (k OffsetKey) Detached() OffsetKey {
	return OffsetKey{strings.Clone(k.Group), strings.Clone(k.Topic)}
}

// Logged is a group's offset in the log, without the commits that this broker holds in memory.
func (md *Tables) Logged(k OffsetKey, id int32) int64 { return md.meta.offset(k, id) }
