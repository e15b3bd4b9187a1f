package pop

import (
	"maps"
	"math"

	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/broker/internal/metadata"
	"lockstep/storage"
)

// A send costs what its matches cost: a new message wakes the subscriptions that want its tag, and those
// that do not filter by tags. The others later pass over it without reading it.

// marks are queue offsets by queue. A map that a subscription has is never changed.
type marks map[int32]int64

// gap says that no message of a queue in [from, to) has a tag of the subscription.
type gap struct{ from, to marks }

// end is the end of the gap if offset lies in it, or else offset.
func (g gap) end(queue int32, offset int64) int64 {
	if from, ok := g.from[queue]; ok && from <= offset {
		return max(offset, g.to[queue])
	}
	return offset
}

// topicWatch finds the subscriptions of a topic that a new message may serve.
type topicWatch struct {
	all      watchers
	anyTag   watchers
	byTag    map[int64]*watchers
	checked  marks // the messages below have woken their subscriptions
	lent     bool  // a subscription has checked
	unlogged int64 // messages since all were woken
	matched  []*subscription
}

// watchers is a set in a repeatable order.
type watchers struct{ list []*watcher }

type watcher struct {
	sub   *subscription
	in    *watchers
	index int
}

func (s *watchers) add(w *watcher, sub *subscription) {
	*w = watcher{sub, s, len(s.list)}
	s.list = append(s.list, w)
}

func (w *watcher) leave() {
	list, last := w.in.list, len(w.in.list)-1
	list[w.index], list[last].index = list[last], w.index
	list[last] = nil
	w.in.list, w.in = list[:last], nil
}

// interest is what the polls of a subscription have asked for since it was opened.
type interest struct {
	topic         *topicWatch
	inAll, anyTag watcher
	tags          map[int64]*watcher
	since         marks // no match from here to topic.checked
	before        gap   // the one that the last match ended
	matched       bool
}

// snapshot returns checked as it is now.
func (t *topicWatch) snapshot() marks {
	t.lent = true
	return t.checked
}

// want adds a poll's filter to what wakes the subscription.
func (sub *subscription) want(f *filter) {
	t := sub.topic
	if sub.anyTag.in != nil {
		return
	}
	if f.tags == nil || len(sub.tags)+len(f.tags) > 2*maxTags {
		sub.forgetTags()
		t.anyTag.add(&sub.anyTag, sub)
		return
	}
	for _, tag := range f.tags {
		hash := storage.TagHash([]byte(tag))
		if sub.tags[hash] != nil {
			continue
		}
		if sub.tags == nil {
			sub.tags = map[int64]*watcher{}
		}
		if t.byTag == nil {
			t.byTag = map[int64]*watchers{}
		}
		if t.byTag[hash] == nil {
			t.byTag[hash] = &watchers{}
		}
		sub.tags[hash] = &watcher{}
		t.byTag[hash].add(sub.tags[hash], sub)
		sub.since, sub.before = t.snapshot(), gap{}
	}
}

func (sub *subscription) forgetTags() {
	for hash, w := range sub.tags { // tidy:unordered each is in a set of its own
		if len(w.in.list) == 1 {
			delete(sub.topic.byTag, hash)
		}
		w.leave()
	}
	sub.tags, sub.since, sub.before = nil, nil, gap{}
}

// unwatch ends the subscription's interest.
func (sub *subscription) unwatch() {
	sub.forgetTags()
	if sub.anyTag.in != nil {
		sub.anyTag.leave()
	}
	sub.inAll.leave()
}

// nextWanted is the first offset from offset on whose message may have a tag of the subscription.
func (sub *subscription) nextWanted(queue int32, offset int64) int64 {
	if sub.tags == nil {
		return offset
	}
	return gap{sub.since, sub.topic.checked}.end(queue, sub.before.end(queue, offset))
}

// wakeGrown touches the subscriptions that may want the new messages of a queue.
func (sv *Service) wakeGrown(t *topicWatch, q *commitlog.Queue) {
	for _, w := range t.anyTag.list {
		sv.touch(w.sub)
	}
	if len(t.byTag) == 0 {
		t.checked, t.lent = nil, false
		return
	}
	from, known := t.checked[q.ID()]
	t.unlogged += q.Confirmed() - from
	if !known || t.unlogged >= maxUnloggedSkips || !t.matchTags(q, from) {
		t.unlogged = 0
		t.match(&t.all)
	}
	if t.lent || t.checked == nil {
		next := marks{}
		maps.Copy(next, t.checked)
		t.checked, t.lent = next, false
	}
	t.checked[q.ID()] = q.Confirmed()
	for _, sub := range t.matched {
		sub.since, sub.matched = t.snapshot(), false
		sv.touch(sub)
	}
	clear(t.matched)
	t.matched = t.matched[:0]
}

// matchTags reports false if the tags of the new messages are no longer in memory.
func (t *topicWatch) matchTags(q *commitlog.Queue, from int64) bool {
	var done map[*watchers]bool
	for offset := from; offset < q.Confirmed(); offset++ {
		e, hot := q.Entry(offset)
		if !hot {
			return false
		}
		if set := t.byTag[e.Tag]; set != nil && !done[set] {
			if done == nil {
				done = map[*watchers]bool{}
			}
			done[set] = true
			t.match(set)
		}
	}
	return true
}

// match ends the gap of some subscriptions. One that has yet to be served keeps its earlier gap.
func (t *topicWatch) match(set *watchers) {
	for _, w := range set.list {
		sub := w.sub
		if sub.matched || sub.tags == nil {
			continue
		}
		if !sub.dirty {
			sub.before = gap{sub.since, t.snapshot()}
		}
		sub.matched, t.matched = true, append(t.matched, sub)
	}
}

// forgetGaps is for a log that was cut: its offsets will name other messages.
func (sub *subscription) forgetGaps() {
	sub.topic.checked, sub.since, sub.before = nil, nil, gap{}
}

// PassedOver implements metadata.Polls. A message counts only if every waiting poll of the queue has rejected it.
func (sv *Service) PassedOver(k metadata.OffsetKey, queue int32, from int64) (to int64) {
	sub := sv.subscriptions[inflight.Key(k)]
	if sub == nil {
		return from
	}
	to = math.MaxInt64
	for _, p := range sub.polls {
		if p.queue >= 0 && p.queue != queue {
			continue
		}
		passed := from
		if s := p.skipped[queue]; s.from <= from {
			passed = max(from, s.to)
		}
		to = min(to, sub.nextWanted(queue, passed))
	}
	if to == math.MaxInt64 {
		return from
	}
	return to
}
