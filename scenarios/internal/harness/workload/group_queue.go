package workload

import (
	"cmp"
	"slices"
	"time"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// noPosition is the position of a queue whose offset query has no answer yet.
const noPosition = -1

// ownedQueue is a queue from the rebalance that gives it to a member until the member drops it.
type ownedQueue struct {
	member   *member
	id       int32
	position int64 // the offset of the next pull
	// progress is what the member commits. After a fresh start it is noPosition, until a message is consumed or a pull finds none.
	progress int64
	fetched  []delivery // and not consumed yet
	from     int64      // the broker id that the last answer has suggested
	moved    bool       // code 21 has ended its pulls
	told     bool       // it has begun at an offset that a broker told it

	servedBy string // the address that last served a pull,
	servedAt int64  // and when
	spins    int    // see checkNoSpin
}

// take asks for the group's offset, and begins to pull there. Without a position it leaves the queue to the next rebalance.
func (m *member) take(queue int32) {
	q := &ownedQueue{member: m, id: queue, position: noPosition, progress: noPosition}
	m.queues = append(m.queues, q)
	h := &wire.QueryOffsetRequest{ConsumerGroup: setup.RebalancingGroup, Topic: setup.Topic, QueueID: queue}
	m.ask(m.coordinator(), wire.NewRequest(wire.ReqQueryConsumerOffset, 0, h, nil), func(answer *wire.Frame) {
		switch {
		case q.dropped():
		case answer == nil, succeeded(answer):
			q.progress, q.told = offsetIn(answer), true
			q.beginAt(answer)
		case answer.Head.Code == wire.CodeQueryNotFound:
			q.startAfresh()
		case m.errorMeansNoOffset:
			m.group.checkFreshStart(q, &answer.Head)
			q.startAfresh()
		default:
			q.drop()
		}
	})
}

func (q *ownedQueue) startAfresh() {
	switch m := q.member; {
	case !m.fromLast:
		q.begin(0)
	case m.route[0] == "":
		q.drop()
	default:
		m.ask(m.route[0], wire.NewRequest(wire.ReqGetMaxOffset, 0, &wire.QueueOffsetRequest{Topic: setup.Topic, QueueID: q.id}, nil), q.beginAt)
	}
}

// offsetIn is the offset that an answer tells, or noPosition.
func offsetIn(answer *wire.Frame) int64 {
	var told wire.OffsetResponse
	if succeeded(answer) && answer.Header(&told) == nil {
		return told.Offset
	}
	return noPosition
}

// beginAt begins at the offset of an answer, if it has one.
func (q *ownedQueue) beginAt(answer *wire.Frame) {
	if told := offsetIn(answer); told != noPosition {
		q.begin(told)
	} else {
		q.drop()
	}
}

func (q *ownedQueue) begin(position int64) {
	q.position = position
	q.member.group.Mark(QueueTaken)
	q.pull()
}

func (q *ownedQueue) dropped() bool { return q.member.owned(q.id) != q }

func (q *ownedQueue) drop() {
	q.member.queues = slices.DeleteFunc(q.member.queues, func(other *ownedQueue) bool { return other == q })
}

// release commits the queue and drops it, with what it has fetched.
func (q *ownedQueue) release() {
	q.commit()
	q.drop()
	if q.member.forgetsOffsets {
		for _, other := range q.member.queues {
			other.progress = noPosition
		}
	}
}

func (q *ownedQueue) commitRequest() wire.Frame {
	h := &wire.UpdateOffsetRequest{ConsumerGroup: setup.RebalancingGroup, Topic: setup.Topic, QueueID: q.id, CommitOffset: q.progress}
	return wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, h, nil)
}

func (q *ownedQueue) commit() {
	if addr := q.member.coordinator(); addr != "" && q.progress != noPosition {
		q.member.tell(addr, q.commitRequest())
	}
}

// pull goes to the suggested broker, or else to any. Only a pull to the route's master has the flag for its commit.
func (q *ownedQueue) pull() {
	m := q.member
	if q.dropped() || m.group.Load.Stopped {
		return
	}
	if len(q.fetched) > maxFetched {
		m.group.After(flowControlPause, q.pull)
		return
	}
	addr, listed := m.route[q.from]
	if !listed {
		addr = m.brokers()[0]
	}
	h := &wire.PullRequest{
		ConsumerGroup: setup.RebalancingGroup, Topic: setup.Topic, QueueID: q.id, QueueOffset: q.position, MaxMsgNums: 32,
		SysFlag: wire.PullSuspend, SuspendTimeoutMillis: pullSuspend.Milliseconds(), CommitOffset: q.progress,
	}
	if addr == m.route[0] && q.progress > 0 {
		h.SysFlag |= wire.PullCommitOffset
	}
	asked := m.group.World.Now()
	m.ask(addr, wire.NewRequest(wire.ReqPull, 0, h, nil), func(answer *wire.Frame) {
		if !q.dropped() {
			q.pulled(addr, asked, answer)
		}
	})
}

var pullOutcomes = []int32{wire.CodeSuccess, wire.CodePullNotFound, wire.CodePullRetryImmediately, wire.CodePullOffsetMoved}

// pulled pauses only after an error.
func (q *ownedQueue) pulled(addr string, asked int64, answer *wire.Frame) {
	g := q.member.group
	var h wire.PullResponse
	if answer == nil || !slices.Contains(pullOutcomes, answer.Head.Code) || answer.Header(&h) != nil {
		q.spins = 0
		g.After(pullErrorPause, q.pull)
		return
	}
	if answer.Head.Code == wire.CodePullOffsetMoved {
		g.checkNoRepeat(q, &h)
		q.move(h.NextBeginOffset)
		return
	}
	spinning := g.checkNoSpin(q, asked, &answer.Head, h.NextBeginOffset)
	q.fetched = append(q.fetched, g.noteDeliveries(answer.Body)...)
	q.position, q.from = h.NextBeginOffset, h.SuggestWhichBrokerID
	q.consume()
	if len(q.fetched) == 0 {
		q.progress = max(q.progress, q.position)
	}
	if answer.Head.Code != wire.CodePullRetryImmediately {
		q.servedBy, q.servedAt = addr, g.World.Now()
	}
	if succeeded(answer) && g.Rnd.Chance(1, 4) && q.progress != noPosition {
		q.commitWithAnswer()
	}
	if spinning { // the world would spend all its steps on it
		g.After(spinPause, q.pull)
		return
	}
	q.pull()
}

// commitWithAnswer gives the judges an acknowledged commit, which stock clients never make. A broker takes
// such a commit for a tool's, and trusts it (Q4). So it goes straight to the master that has just served the position.
func (q *ownedQueue) commitWithAnswer() {
	g := q.member.group
	master := g.One("@master/a")
	if epoch, _ := g.Judge.Serving(master); epoch == 0 {
		return
	}
	addr := setup.Addr(master, setup.BrokerPort)
	proxyKnowsMaster := isProxy(q.servedBy) && g.history.steadyFor(g.World.Now()) > time.Second
	if q.servedBy == addr || proxyKnowsMaster {
		q.member.ask(addr, q.commitRequest(), func(*wire.Frame) {})
	}
}

// move follows code 21: the member discards what it has fetched, commits the new offset, and drops the queue until a rebalance.
func (q *ownedQueue) move(to int64) {
	m := q.member
	q.fetched = nil
	if to > q.position { // A world's retention lasts seconds, and would outrun a member that paused.
		q.position, q.progress = to, to
		q.pull()
		return
	}
	q.moved = true
	m.group.Mark(MovedBack)
	m.group.After(m.movesAfter, func() {
		if !m.joined || m.group.Load.Stopped {
			return
		}
		// The commit comes even if a rebalance has taken the queue meanwhile, or has given it back.
		current := cmp.Or(m.owned(q.id), q)
		current.progress = to
		current.release()
		if m.movesAfter == 0 {
			m.rebalance()
		}
	})
}
