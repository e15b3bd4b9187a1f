package position

import (
	"maps"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
)

// A client closes its connection when any request on it times out. That can happen between a broadcaster's request for a
// queue's end and its first pull, which would then seem to resume from an offset of its own. So a member's next connection
// takes over the ends that it has not used yet (Q7).

// maxBroadcasters bounds beginnings.byClient. Beyond it, all are forgotten.
const maxBroadcasters = 1 << 14

// unusedEnds has the queues whose end a connection was told, and in which it has not pulled.
func (b *sessionBeginnings) unusedEnds() map[commitlog.QueueKey]askedPositions {
	unused := maps.Clone(b.asked)
	for k := range b.first { // tidy:unordered each is removed alone
		delete(unused, commitlog.QueueKey{Topic: k.Topic, ID: k.Queue})
	}
	maps.DeleteFunc(unused, func(_ commitlog.QueueKey, a askedPositions) bool { return a.sought }) // tidy:allow each is judged alone
	return unused
}

// keepUnusedEnds follows the end of a connection.
func (bs *beginnings) keepUnusedEnds(b *sessionBeginnings) {
	if bs.byClient[b.client] != b {
		return
	}
	if b.asked, b.first = b.unusedEnds(), nil; len(b.asked) == 0 {
		delete(bs.byClient, b.client)
	}
}

// BroadcasterJoined follows a broadcaster's first heartbeat on a connection. client is a hash of its id.
func (t *Tracker) BroadcasterJoined(s node.SessionID, client uint64) {
	bs := &t.beginnings
	b, earlier := bs.of(s), bs.byClient[client]
	if bs.byClient == nil || len(bs.byClient) >= maxBroadcasters {
		bs.byClient = map[uint64]*sessionBeginnings{}
	}
	b.client, bs.byClient[client] = client, b
	if earlier == nil || earlier == b {
		return
	}
	unused := earlier.unusedEnds()
	for k, asked := range unused { // tidy:unordered each is taken over alone
		if _, known := b.asked[k]; !known {
			b.asked[k] = asked
			bs.count++
		}
	}
	for k, first := range b.first { // tidy:unordered each is changed alone
		if unused[commitlog.QueueKey{Topic: k.Topic, ID: k.Queue}].wasToldEnd(first.offset) {
			first.tookEnd, first.resumed = true, false
		}
	}
}
