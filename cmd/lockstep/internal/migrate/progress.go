package migrate

import (
	"fmt"
	"time"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// subscription is a consumer group's place in a topic of one broker group.
type subscription struct{ brokerGroup, topic, group string }

// progress is what the looks of one command have shown of the consumers' offsets.
type progress map[subscription]*advance

// advance is the history of a subscription.
type advance struct {
	began, latest time.Time // of the first and the last look that saw it
	roseAt        time.Time // of the last look that saw an offset or the cursor rise; zero if none has
	consumed      int64     // messages committed between those looks
	cursor        *int64    // nil if the last look did not read it
	queues        map[int32]queueMark
}

// queueMark is the history of a subscription in one queue.
type queueMark struct {
	offset       int64
	committed    bool      // the group has an offset here
	rose         bool      // it has advanced from one offset to another; a first offset may be the command's own
	waitingSince time.Time // the end of the first look that saw a backlog at this offset; zero without a backlog
}

// readCursors asks how far the broker has served each group that has a backlog and no connection.
// One unacknowledged message holds a committed offset back, while the group consumes all later ones.
// A cursor that rises shows that its group runs. It never shows that a message is consumed.
func (g *brokerGroup) readCursors(in *inventory) error {
	var asked []subscription
	var requests []wire.Frame
	for topic := range in.queues {
		for group, r := range in.readers[topic] {
			if !r.connected && in.backlog(topic, group) > 0 {
				asked = append(asked, subscription{in.name, topic, group})
				requests = append(requests, wire.NewRequest(wire.ReqGetConsumeStats, 0, wire.ConsumeStatsRequest{ConsumerGroup: group, Topic: topic}, nil))
			}
		}
	}
	answers, err := g.callAll(requests)
	in.cursors = map[subscription]int64{}
	for i, a := range answers {
		stats, err := remoting.Body[wire.ConsumeStats](a.Frame, a.Err)
		if err != nil {
			return fmt.Errorf("progress of %s in %s: %w", asked[i].group, asked[i].topic, err)
		}
		for _, q := range stats.OffsetTable {
			in.cursors[asked[i]] += q.PullOffset + q.ConsumerOffset // a delivery raises the first, and an acknowledgement the second
		}
	}
	return err
}

// observe adds a look. In it, a group whose offsets or cursor have risen within the pause then counts as connected.
func (p progress) observe(l *look, pause time.Duration) {
	for _, in := range []*inventory{l.source, l.target} {
		for topic, queues := range in.queues {
			for group, r := range in.readers[topic] {
				key := subscription{in.name, topic, group}
				if p[key] == nil {
					p[key] = &advance{began: l.ended, queues: map[int32]queueMark{}}
				}
				p[key].observe(l.ended, queues, in.committed(topic, group))
				cursor, read := in.cursors[key]
				p[key].observeCursor(l.ended, cursor, read)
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

func (a *advance) observeCursor(now time.Time, cursor int64, read bool) {
	if read && a.cursor != nil && cursor > *a.cursor {
		a.roseAt = now
	}
	a.cursor = nil
	if read {
		a.cursor = &cursor
	}
}

// advanced reports whether a group was seen to consume. That also shows one behind RocketMQ's proxy, which no broker lists as connected.
func (p progress) advanced(s subscription) bool { return p[s] != nil && !p[s].roseAt.IsZero() }

// mark returns the history in one queue. There is none for a group without offsets or a subscription there.
func (p progress) mark(s subscription, id int32) (mark queueMark, watched bool) {
	if p[s] != nil {
		mark, watched = p[s].queues[id]
	}
	return mark, watched
}

// timeFor estimates how long a group needs for some messages, at the rate seen so far.
func (p progress) timeFor(s subscription, messages int64) (d time.Duration, known bool) {
	if p[s] == nil || p[s].consumed == 0 {
		return 0, messages == 0
	}
	const longest = 1000 * time.Hour
	watched := p[s].latest.Sub(p[s].began)
	return time.Duration(min(float64(watched)*float64(messages)/float64(p[s].consumed), float64(longest))), true
}
