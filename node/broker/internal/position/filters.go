package position

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/names"
)

// A master logs each filter that a member of a clustering group names for a topic, in a heartbeat or a pop (Q8). It does so
// for the first one too, because that member may be away when another comes with a narrower filter.

const (
	// forgetFilterAfter is how long a group must run without a filter before the broker forgets it.
	forgetFilterAfter = 10 * time.Minute
	// betweenPops is how long a filter stays named after a pop, because its consumer may be working.
	betweenPops = time.Minute
	// membersReturn is how long a new master waits for the heartbeats of stock consumers, which come every 30 s.
	membersReturn = 35 * time.Second
)

// filterUses is what a master has seen of a group's filters for a topic. A successor begins to count anew.
type filterUses struct {
	visited  node.Time // when a member has last named any of them
	byFilter map[metadata.FilterDigest]filterUse
	begun    map[int32][]begunReader // by queue
}

type filterUse struct {
	namedUntil   node.Time // 0 if this master has seen no member with it
	unnamedSince node.Time // or 0; it leaves out the time in which the group has not run
	poppedUntil  node.Time // the end of its last pop, or when it was added
}

func (t *Tracker) usesOf(k metadata.OffsetKey) *filterUses {
	if uses := t.filterUses[k]; uses != nil {
		return uses
	}
	if len(t.filterUses) > 2*t.tables.SubscriptionCount() {
		maps.DeleteFunc(t.filterUses, func(k metadata.OffsetKey, _ *filterUses) bool { return t.tables.Subscription(k) == nil })
	}
	uses := &filterUses{byFilter: map[metadata.FilterDigest]filterUse{}, begun: map[int32][]begunReader{}}
	t.filterUses[metadata.OffsetKey{Group: strings.Clone(k.Group), Topic: strings.Clone(k.Topic)}] = uses
	return uses
}

// remembered reports whether a master keeps the start and the filters of a subscription. Retries have neither.
func remembered(k metadata.OffsetKey) bool {
	return !strings.HasPrefix(k.Topic, names.RetryPrefix) && !names.SystemGroup(k.Group)
}

// addFilter enters a filter that the group lacks, if there is room. It begins at the first message of each queue
// that it may select, and that the group still needs.
func (t *Tracker) addFilter(k metadata.OffsetKey, f metadata.Filter) {
	var sub metadata.Subscription
	if known := t.tables.Subscription(k); known != nil {
		sub = *known
	}
	if !t.tables.HasRoomFor(k, f, int32(len(sub.Queues))) {
		return
	}
	if len(sub.Filters) == 0 {
		t.tables.SetFilters(k, []metadata.Filter{f})
		return
	}
	uses := t.noteNamed(k, &sub)
	full := len(sub.Filters) >= metadata.MaxFilters
	if full && !slices.ContainsFunc(sub.Filters, func(f metadata.Filter) bool { return !t.isNamed(uses.byFilter[f.Digest]) }) {
		t.broker.FilterLeftOut(fmt.Sprintf("group %s has more than %d filters for topic %s, so its members "+
			"skip each other's messages: give each filter its own group", k.Group, metadata.MaxFilters, k.Topic))
		return
	}
	before := t.listFilters(&sub, uses)
	after := append(slices.Clip(before), before.entryFor(f))
	if full {
		after = after.shortened()
	}
	t.storeFilters(k, sub, before, after)
	uses.byFilter[f.Digest] = filterUse{namedUntil: t.now(), poppedUntil: t.now()}
}

// noteNamed follows the filters of a group's connected members. It comes before isNamed.
func (t *Tracker) noteNamed(k metadata.OffsetKey, sub *metadata.Subscription) *filterUses {
	uses := t.usesOf(k)
	for _, f := range sub.Filters {
		if use := uses.byFilter[f.Digest]; use.namedUntil < t.now() && t.members.HasFilter(k, f.Digest) {
			use.namedUntil = t.now()
			uses.byFilter[f.Digest] = use
		}
	}
	return uses
}

// isNamed reports that a member has a filter, or may have it: one that pops, or one that has yet to find this master.
func (t *Tracker) isNamed(use filterUse) bool {
	return t.now() <= cmp.Or(use.namedUntil, t.membersBack)
}

// listFilters keeps the logged order among the filters that this master has not seen.
func (t *Tracker) listFilters(sub *metadata.Subscription, uses *filterUses) (list filterList) {
	for _, f := range sub.Filters {
		entry := listedFilter{Filter: f, named: t.isNamed(uses.byFilter[f.Digest]), marks: make([]int64, len(sub.Queues))}
		for id, q := range sub.Queues {
			entry.marks[id] = unmarked
			if offset, marked := q.Mark(f.Digest); marked {
				entry.marks[id] = offset
			}
		}
		list = append(list, entry)
	}
	slices.SortStableFunc(list, func(a, b listedFilter) int {
		return cmp.Compare(uses.byFilter[a.Digest].namedUntil, uses.byFilter[b.Digest].namedUntil)
	})
	return list
}

// storeFilters replaces a group's filters and their marks.
func (t *Tracker) storeFilters(k metadata.OffsetKey, sub metadata.Subscription, before, after filterList) {
	for _, f := range before {
		if after.index(f.Digest) < 0 {
			t.reportForgotten(k, f, after)
			delete(t.usesOf(k).byFilter, f.Digest)
		}
	}
	for id, q := range slices.Clone(sub.Queues) {
		q.Marks = after.marksIn(id)
		if len(after) == 1 {
			q.Marks, q.Readers = nil, nil
		}
		t.tables.SetQueueState(k, int32(id), q)
	}
	var filters []metadata.Filter
	for _, f := range after {
		filters = append(filters, f.Filter)
	}
	t.tables.SetFilters(k, filters)
}

// reportForgotten counts the messages that the group has read after a filter's marks, unless one of the rest selects all that it does.
func (t *Tracker) reportForgotten(k metadata.OffsetKey, f listedFilter, rest filterList) {
	if slices.ContainsFunc(rest, func(other listedFilter) bool { return other.Covers(f.Filter) }) {
		return
	}
	var passed int64
	for id, own := range f.marks {
		furthest := max(own, t.tables.Committed(k, int32(id)))
		for _, m := range rest.marksIn(id) {
			furthest = max(furthest, m.Offset)
		}
		passed += furthest - own
	}
	if passed > 0 {
		t.broker.Emit(event.Event{Kind: event.FilterForgotten, Count: passed, Text: fmt.Sprintf("no member of group %s has the filter %s for topic %s any more: "+
			"the group gives up what only that filter selects of %d messages", k.Group, names.QuoteShort(f.Text), k.Topic, passed)})
	}
}

// NotePop counts the filter of a pop among its group's. The poll may wait until the given time.
func (t *Tracker) NotePop(k metadata.OffsetKey, f metadata.Filter, until node.Time) {
	if !remembered(k) {
		return
	}
	if t.tables.Subscription(k).Find(f.Digest) < 0 {
		t.addFilter(k, f)
	}
	sub := t.tables.Subscription(k)
	if sub.Find(f.Digest) < 0 {
		return
	}
	uses := t.usesOf(k)
	until = max(until, uses.byFilter[f.Digest].poppedUntil)
	uses.byFilter[f.Digest] = filterUse{namedUntil: max(until, t.now()).Add(betweenPops), poppedUntil: until}
	if sub.Differs() {
		t.ageFilters(k)
	}
}

// PoppedUntil is the latest such time of a filter at this master, or 0.
func (t *Tracker) PoppedUntil(k metadata.OffsetKey, digest metadata.FilterDigest) node.Time {
	if uses := t.filterUses[k]; uses != nil {
		return uses.byFilter[digest].poppedUntil
	}
	return 0
}

// ageFilters follows a heartbeat or a pop of a group with several filters. It forgets at most one.
func (t *Tracker) ageFilters(k metadata.OffsetKey) {
	now, sub := t.now(), t.tables.Subscription(k)
	uses := t.noteNamed(k, sub)
	paused := now.Sub(uses.visited) > t.o.ClientExpiry
	uses.visited = now
	for _, f := range sub.Filters {
		use := uses.byFilter[f.Digest]
		switch {
		case t.isNamed(use):
			use.unnamedSince = 0
		case use.unnamedSince == 0 || paused:
			use.unnamedSince = now
		}
		uses.byFilter[f.Digest] = use
	}
	due := func(f metadata.FilterDigest) bool {
		since := uses.byFilter[f].unnamedSince
		return since != 0 && now.Sub(since) >= forgetFilterAfter
	}
	for _, f := range sub.Filters {
		if due(f.Digest) && !sparesRepeats(sub, f, due) {
			list := t.listFilters(sub, uses)
			t.storeFilters(k, *sub, list, list.without(list.index(f.Digest)))
			return
		}
	}
}

// sparesRepeats reports that a filter is ahead of one that stays. Without it, the replay would repeat its messages.
func sparesRepeats(sub *metadata.Subscription, f metadata.Filter, due func(metadata.FilterDigest) bool) bool {
	for _, q := range sub.Queues {
		own, marked := q.Mark(f.Digest)
		for _, other := range q.Marks {
			if (!marked || other.Offset < own) && !due(other.Filter) {
				return true
			}
		}
	}
	return false
}

// Filtered lists, in no order, the subscriptions with several filters that this master has followed.
func (t *Tracker) Filtered() (keys []metadata.OffsetKey) {
	for k := range t.filterUses { // tidy:unordered the caller sorts what it makes of them
		if t.tables.Subscription(k).Differs() {
			keys = append(keys, k)
		}
	}
	return keys
}
