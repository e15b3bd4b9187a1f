package consume

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/metadata"
)

// A consumer group may begin at other broker groups while this one has no master. Its members find the next master at
// their own pace, and producers may be faster. So at first, a master starts new groups where it began to serve (Q7).
// A group that is really new then also gets the messages since the promotion.

// discoveryTime covers a stock client's route poll, one more if its name server is silent, and its next heartbeat.
const discoveryTime = 2 * time.Minute

// promotionEnds is where the queues ended at a promotion. Its zero value is outdated.
type promotionEnds struct {
	until node.Time
	ends  map[commitlog.QueueKey]int64
}

// notePromotion leaves out the first master of a log, at which no consumer can have been missed.
func (cs *Service) notePromotion(now node.Now) {
	if cs.log.Epochs().Last().Start > 0 {
		cs.promoted = promotionEnds{until: now.Mono.Add(discoveryTime), ends: cs.queueEnds()}
	}
}

func (cs *Service) queueEnds() map[commitlog.QueueKey]int64 {
	queues := cs.log.Queues()
	ends := make(map[commitlog.QueueKey]int64, len(queues))
	for _, que := range queues {
		ends[commitlog.QueueKey{Topic: que.Topic(), ID: que.ID()}] = que.Next()
	}
	return ends
}

// awaitsClients reports that consumers may still be looking for this master.
func (cs *Service) awaitsClients() bool {
	if cs.env.Now.Mono >= cs.promoted.until {
		cs.promoted = promotionEnds{}
	}
	return cs.promoted.ends != nil
}

// endForNewGroup is the end of a queue for a group that starts there.
func (cs *Service) endForNewGroup(topic string, id int32) int64 {
	first, visible := cs.bounds(topic, id)
	if !cs.awaitsClients() {
		return visible
	}
	return cs.promoted.endOf(commitlog.QueueKey{Topic: topic, ID: id}, first, visible)
}

// endOf is where a queue ended, within the bounds that it has now.
func (p promotionEnds) endOf(k commitlog.QueueKey, first, visible int64) int64 {
	return min(visible, max(first, p.ends[k]))
}

// startBeforeHeartbeat fixes the start for a push consumer that pulls before its first heartbeat, as the C++ client can.
// Q9 then moves it back. One that begins earlier keeps its place.
func (cs *Service) startBeforeHeartbeat(q *pullQuery) {
	k, key := q.groupQueue(), q.subscription()
	if cs.awaitsClients() && cs.metadata.StartOf(key, k.Queue) == metadata.NoOffset {
		cs.lowerStart(k, min(q.offset, cs.endForNewGroup(k.Topic, k.Queue)), cs.beginsAtEnd(q.session, k.Group))
	}
}
