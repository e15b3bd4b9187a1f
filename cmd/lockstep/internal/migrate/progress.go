package migrate

import "time"

// subscription is a consumer group's place in a topic of one broker group.
type subscription struct{ brokerGroup, topic, group string }

// progress is what the looks of one command have shown of the consumers' offsets.
type progress map[subscription]*advance

// advance is the history of a subscription.
type advance struct {
	began, latest time.Time // of the first and the last look that saw it
	roseAt        time.Time // of the last look that saw an offset rise
	consumed      int64     // messages between those looks
	queues        map[int32]queueMark
}

// queueMark is the history of a subscription in one queue.
type queueMark struct {
	offset       int64
	committed    bool      // the group has an offset here
	rose         bool      // it has advanced from one offset to another; a first offset may be the command's own
	waitingSince time.Time // the end of the first look that saw a backlog at this offset; zero without a backlog
}

// observe adds a look. In it, a group whose offsets have risen within the pause then counts as connected.
func (p progress) observe(l *look, pause time.Duration) {
	for _, in := range []*inventory{l.source, l.target} {
		for topic, queues := range in.queues {
			for group, r := range in.readers[topic] {
				key := subscription{in.name, topic, group}
				if p[key] == nil {
					p[key] = &advance{began: l.ended, queues: map[int32]queueMark{}}
				}
				p[key].observe(l.ended, queues, in.committed(topic, group))
				r.connected = r.connected || l.began.Sub(p[key].roseAt) < pause
				in.readers[topic][group] = r
			}
		}
	}
}

func (a *advance) observe(now time.Time, queues map[int32]bounds, offsets map[int32]int64) {
	a.latest = now
	for id, q := range queues {
		mark := a.queues[id]
		offset, committed := offsets[id]
		if mark.committed && offset > mark.offset {
			a.consumed, a.roseAt = a.consumed+offset-mark.offset, now
			mark.rose, mark.waitingSince = true, time.Time{}
		}
		mark.offset, mark.committed = offset, committed
		if q.after(offset) == 0 {
			mark.waitingSince = time.Time{}
		} else if mark.waitingSince.IsZero() {
			mark.waitingSince = now
		}
		a.queues[id] = mark
	}
}

// advanced reports whether a group was seen to consume. That also shows one behind RocketMQ's proxy, which no broker lists as connected.
func (p progress) advanced(s subscription) bool { return p[s] != nil && p[s].consumed > 0 }

// mark returns the history in one queue. There is none for a group without offsets or a subscription there.
func (p progress) mark(s subscription, id int32) (mark queueMark, watched bool) {
	if p[s] != nil {
		mark, watched = p[s].queues[id]
	}
	return mark, watched
}

// timeFor estimates how long a group needs for some messages, at the rate seen so far.
func (p progress) timeFor(s subscription, messages int64) (d time.Duration, known bool) {
	if !p.advanced(s) {
		return 0, messages == 0
	}
	const longest = 1000 * time.Hour
	watched := p[s].latest.Sub(p[s].began)
	return time.Duration(min(float64(watched)*float64(messages)/float64(p[s].consumed), float64(longest))), true
}
