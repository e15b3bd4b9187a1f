package consume

import (
	"strings"

	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/peerstarts"
	"lockstep/node/wire"
)

type memberKey struct {
	session node.SessionID
	metadata.OffsetKey
}

// memberQuestion asks since when a broadcaster is owed messages (Q7). The queues that it takes together share one.
type memberQuestion struct {
	memberKey
	queues []askingQueue
	since  int64 // the earliest answer so far, or 0
}

type askingQueue struct {
	id        int32
	servePull func() // nil after the first round
}

// askForMember carries out the verdict of that name.
func (cs *Service) askForMember(s node.SessionID, f *wire.Frame, k metadata.GroupQueue, clientID string) {
	release := cs.keep(s, f, func(held *wire.Frame) { cs.overview.ServeAgain(s, held) })
	key := memberKey{s, metadata.OffsetKey{Group: k.Group, Topic: k.Topic}.Detached()}
	q, asked := cs.starts.members[key]
	if !asked {
		q = &memberQuestion{memberKey: key}
		cs.starts.members[key] = q
	}
	q.queues = append(q.queues, askingQueue{k.Queue, release})
	if !asked {
		cs.peers.FindMember(key.OffsetKey, strings.Clone(clientID), func(since int64) bool { return cs.memberFound(q, since) })
	}
}

// memberFound takes the outcome of one round, and reports whether a further one could matter.
func (cs *Service) memberFound(q *memberQuestion, since int64) bool {
	if cs.starts.members[q.memberKey] == q {
		delete(cs.starts.members, q.memberKey)
	}
	// An age is rounded and travels, so the same date comes back a little earlier or later.
	const jitterMillis = 1000
	earlier := since != 0 && (q.since == 0 || since < q.since-jitterMillis)
	if earlier {
		q.since = since
	}
	for i, queue := range q.queues {
		q.queues[i].servePull = nil
		serve := func() {
			if queue.servePull != nil {
				queue.servePull()
			}
		}
		if !earlier {
			serve()
			continue
		}
		cs.peers.Seek(q.Topic, queue.id, since, func(start int64) {
			cs.positions.MemberStarted(q.session, metadata.GroupQueue{Group: q.Group, Topic: q.Topic, Queue: queue.id}, start)
			serve()
		})
	}
	return cs.env.KindOf(q.session) == env.SessionClient && cs.log.IsMaster()
}

// BroadcasterOf implements peerstarts.Consumers.
func (cs *Service) BroadcasterOf(k metadata.OffsetKey, clientID string) peerstarts.Member {
	topic, _ := cs.metadata.Topic(k.Topic) // A deleted one has no permission.
	unreadable := topic.Perm&cs.o.BrokerPermission&wire.PermRead == 0
	s, subscribed, known := cs.members.Subscriber(k, clientID)
	if !known {
		return peerstarts.Member{Complete: unreadable}
	}
	b := cs.positions.BroadcasterOn(s, k)
	return peerstarts.Member{Known: true, Since: min(subscribed, b.FirstPull), Resumed: b.Resumed, Complete: b.Complete || unreadable}
}
