package topicchange

import (
	"fmt"
	"maps"
	"slices"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/node/wire"
)

const readWrite = wire.PermRead | wire.PermWrite

// Layout is a topic's configuration on each broker group that has it.
type Layout map[string]wire.TopicConfig

// Declared reports whether a topic says that it keeps order.
func Declared(c wire.TopicConfig) bool { return c.Order || compare.TopicType(c) == "FIFO" }

// Declared reports whether the topic says so on any group.
func (l Layout) Declared() bool { return slices.ContainsFunc(slices.Collect(maps.Values(l)), Declared) }

// slot is what decides which keys a broker group gets.
type slot struct {
	queues   int32
	readable bool // proxies prefer the readable queues
	pinned   bool // producers may follow the name servers' orderTopicConf
}

// slots lists the groups that get keys. A topic that is closed everywhere counts as open, so that
// pausing and resuming it moves no key, and resizing it in between does.
func (l Layout) slots() map[string]slot {
	var anywhere int32
	for _, c := range l {
		anywhere |= c.Perm
	}
	slots := map[string]slot{}
	for group, c := range l {
		perm := c.Perm | (readWrite &^ anywhere)
		if perm&wire.PermWrite != 0 && c.WriteQueueNums > 0 {
			slots[group] = slot{c.WriteQueueNums, perm&wire.PermRead != 0, c.Order}
		}
	}
	return slots
}

// MovesKeys reports whether producers may choose another queue for a key after a change.
func MovesKeys(before, after Layout) bool {
	return len(before) > 0 && !maps.Equal(before.slots(), after.slots())
}

// movesKeysOfOthers is MovesKeys if a group that could not be asked has the topic open. A topic that
// seems new is then extended, and one that seems to be paused or resumed as a whole is so only in part.
func movesKeysOfOthers(before, after Layout) bool {
	withOther := func(l Layout) Layout {
		all := Layout{"": {Perm: readWrite, WriteQueueNums: 1}}
		maps.Copy(all, l)
		return all
	}
	return MovesKeys(withOther(before), withOther(after))
}

// Backlog is what one broker group holds of a topic.
type Backlog struct {
	Group   string
	Unknown string           // why the group could not be asked
	Denied  bool             // that reason is a right that the user lacks
	Hidden  map[string]bool  // the consumer groups whose backlog the user may not see
	Stored  int64            // messages in its queues
	Unread  map[string]int64 // by consumer group; one that is not listed has acknowledged nothing here
	Growing bool             // a message has arrived between two readings
}

// Evidence is what the guard decides by.
type Evidence struct {
	Declared bool            // the topic says that it keeps order, so every reader counts
	Readers  map[string]bool // the consumer groups that read it on any broker group, and whether each is FIFO
	Backlogs []Backlog
}

// Ordered reports whether the topic or one of its readers keeps order.
func (e Evidence) Ordered() bool {
	return e.Declared || slices.Contains(slices.Collect(maps.Values(e.Readers)), true)
}

// Objections is the guard. It lists why a key that changes its queue now could overtake its earlier messages.
func (e Evidence) Objections() (list []string) {
	if !e.Ordered() {
		return nil
	}
	for _, b := range e.Backlogs {
		switch {
		case b.Denied:
		case b.Unknown != "":
			list = append(list, "the backlog on "+b.Group+" is unknown: "+b.Unknown)
		case b.Growing:
			list = append(list, "producers still send to "+b.Group)
		case len(e.Readers) == 0 && b.Stored > 0:
			list = append(list, fmt.Sprintf("no consumer group has read the %d messages on %s", b.Stored, b.Group))
		}
		for _, reader := range slices.Sorted(maps.Keys(e.Readers)) {
			unread, listed := b.Unread[reader]
			if !listed {
				unread = b.Stored
			}
			if unread > 0 && !b.Hidden[reader] && (e.Declared || e.Readers[reader]) {
				list = append(list, fmt.Sprintf("%s has a backlog of %d on %s", reader, unread, b.Group))
			}
		}
	}
	return list
}

// Unchecked lists the backlogs that the user may not see. They are no objection, or the topic's owner would need its readers' rights.
func (e Evidence) Unchecked() (list []string) {
	for _, b := range e.Backlogs {
		if b.Denied {
			list = append(list, "the backlog on "+b.Group+" is unknown: "+b.Unknown)
		}
		if b.Stored > 0 {
			for _, reader := range slices.Sorted(maps.Keys(b.Hidden)) {
				list = append(list, "you may not see the backlog of "+reader+" on "+b.Group)
			}
		}
	}
	return list
}
