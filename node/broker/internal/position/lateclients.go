package position

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
)

// A consumer group may begin at other broker groups while this one has no master. Its members find the next master at
// their own pace, and producers may be faster. Those broker groups may be silent, or have left the route. So at first, a master
// starts new groups no later than where it began to serve (Q7).
// A group that is really new then also gets the messages since the promotion.

// discoveryTime covers a stock client's route poll, one more if its name server is silent, and its next heartbeat.
const discoveryTime = 2 * time.Minute

// promotionEnds is where the log and its queues ended at a promotion. Its zero value is outdated.
type promotionEnds struct {
	until node.Time
	log   ha.LogOffset
	ends  map[commitlog.QueueKey]int64
}

// awaitsClients reports that consumers may still be looking for this master.
func (t *Tracker) awaitsClients() bool {
	if t.now() >= t.promoted.until {
		t.promoted = promotionEnds{}
	}
	return t.promoted.ends != nil
}

// logEndForNewGroup is the end of the log for a group that starts there.
func (t *Tracker) logEndForNewGroup() ha.LogOffset {
	if t.awaitsClients() {
		return min(t.log.Confirm(), t.promoted.log)
	}
	return t.log.Confirm()
}

// endForNewGroup is the end of a queue for a group that starts there.
func (t *Tracker) endForNewGroup(topic string, id int32) int64 {
	b := t.broker.Bounds(topic, id)
	if !t.awaitsClients() {
		return b.Visible
	}
	return t.promoted.endOf(commitlog.QueueKey{Topic: topic, ID: id}, b.First, b.Visible)
}

// endOf is where a queue ended, within the bounds that it has now.
func (p promotionEnds) endOf(k commitlog.QueueKey, first, visible int64) int64 {
	return min(visible, max(first, p.ends[k]))
}
