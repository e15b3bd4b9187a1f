package metadata

import (
	"fmt"
	"strings"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
)

// groupWishes are consumer groups met in use that the replicated table does not
// have yet (M6): they are written as soon as the log is writable. Until then the
// group works with its defaults.
type groupWishes struct {
	names []string // in order of arrival
	known map[string]bool
}

// maxGroupWishes bounds the groups that wait to be created.
const maxGroupWishes = 10_000

func (w *groupWishes) drop() { *w = groupWishes{} }

// Group is the configuration of a consumer group: the replicated one, or the
// defaults of a group that always exists or may be created at first use.
func (md *Tables) Group(name string) (c wire.SubscriptionGroupConfig, ok bool) {
	if c, ok = md.meta.Groups[name]; ok {
		return c, true
	}
	if names.SystemGroup(name) || md.o.AutoCreateSubscriptionGroup && names.CheckGroupName(name) == "" {
		return wire.NewSubscriptionGroup(strings.Clone(name)), true // a held pull keeps the name, and must not keep its frame
	}
	return c, false
}

// WishGroup notes a group that is used. Slaves create nothing (M7).
func (md *Tables) WishGroup(name string) {
	if _, ok := md.meta.Groups[name]; !ok {
		md.wish(name)
	}
}

// WishConsumer notes a group that has consumers: it needs its retry topic too,
// also when nothing ever fails, because admin tools find brokers by its route
// (trap 48).
func (md *Tables) WishConsumer(name string) {
	_, group := md.meta.Groups[name]
	_, retry := md.meta.Topics[names.RetryPrefix+name]
	if !group || !retry {
		md.wish(name)
	}
}

func (md *Tables) wish(name string) {
	w := &md.groups
	if !md.log.IsMaster() || w.known[name] || len(w.names) >= maxGroupWishes {
		return
	}
	if w.known == nil {
		w.known = map[string]bool{}
	}
	name = strings.Clone(name)
	w.known[name] = true
	w.names = append(w.names, name)
}

// settleGroups writes the groups that wait, with their retry topics, as one
// change.
func (md *Tables) settleGroups(now node.Now) {
	w := &md.groups
	if md.log.Admit(now) != nil {
		return
	}
	var entries []Entry
	groups, topics := 0, 0
	for _, name := range w.names {
		if len(md.meta.Groups)+groups >= md.o.MaxGroups || len(md.meta.Topics)+topics >= md.o.MaxTopics {
			md.env.Emit(event.Event{Kind: event.RequestRefused, Code: wire.CodeSystemBusy,
				Text: fmt.Sprintf("group %s is not stored: this broker has %d groups and %d topics (maxGroups, maxTopics)", name, len(md.meta.Groups), len(md.meta.Topics))})
			break
		}
		c, _ := md.Group(name)
		if _, ok := md.meta.Groups[name]; !ok && !names.SystemGroup(name) {
			entries = append(entries, Entry{Kind: PutGroup, Name: name, Group: c})
			groups++
		}
		retry := names.RetryPrefix + name
		if _, ok := md.meta.Topics[retry]; !ok && md.consume.Online(name) {
			entries = append(entries, Entry{Kind: PutTopic, Name: retry, config: NewTopic(retry, max(c.RetryQueueNums, 1), wire.PermRead|wire.PermWrite)})
			topics++
		}
	}
	w.drop()
	if groups > 0 {
		entries = append(entries, Entry{Kind: GroupVersion, Version: md.NextVersion(now, md.meta.GroupsVersion)})
	}
	if topics > 0 {
		entries = append(entries, Entry{Kind: TopicVersion, Version: md.NextVersion(now, md.meta.TopicsVersion)})
	}
	if len(entries) > 0 {
		md.WriteMeta(now, entries)
	}
}
