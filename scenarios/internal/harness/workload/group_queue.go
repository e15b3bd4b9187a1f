package workload

import (
	"slices"
	"time"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// noPosition is the position of a queue whose offset query has no answer yet.
const noPosition = -1

// ownedQueue is a queue from the rebalance that gives it to a member until the member drops it.
type ownedQueue struct {
	member *member
	id     int32
	// position is the offset of the next pull. A member consumes at once, so it is also what it commits.
	position int64
	from     int64 // the broker id that the last answer has suggested
	moved    bool  // code 21 has ended its pulls

	servedBy string // the address that last served a pull,
	servedAt int64  // and when
	spins    int    // see checkNoSpin
}

// take asks for the group's offset, and begins to pull there. Without a position it leaves the queue to the next rebalance.
func (m *member) take(queue int32) {
	q := &ownedQueue{member: m, id: queue, position: noPosition}
	m.queues = append(m.queues, q)
	h := &wire.QueryOffsetRequest{ConsumerGroup: setup.RebalancingGroup, Topic: setup.Topic, QueueID: queue}
	m.ask(m.coordinator(), wire.NewRequest(wire.ReqQueryConsumerOffset, 0, h, nil), func(answer *wire.Frame) {
		switch {
		case q.dropped():
		case answer == nil, succeeded(answer):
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

// beginAt begins at the offset of an answer, if it has one.
func (q *ownedQueue) beginAt(answer *wire.Frame) {
	var told wire.OffsetResponse
	if succeeded(answer) && answer.Header(&told) == nil {
		q.begin(told.Offset)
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

func (q *ownedQueue) commitRequest() wire.Frame {
	h := &wire.UpdateOffsetRequest{ConsumerGroup: setup.RebalancingGroup, Topic: setup.Topic, QueueID: q.id, CommitOffset: q.position}
	return wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, h, nil)
}

func (q *ownedQueue) commit() {
	if addr := q.member.coordinator(); addr != "" && q.position != noPosition {
		q.member.tell(addr, q.commitRequest())
	}
}

// pull goes to the suggested broker, or else to any. Only a pull to the route's master has the flag for its commit.
func (q *ownedQueue) pull() {
	m := q.member
	if q.dropped() || m.group.Load.Stopped {
		return
	}
	addr, listed := m.route[q.from]
	if !listed {
		addr = m.brokers()[0]
	}
	h := &wire.PullRequest{
		ConsumerGroup: setup.RebalancingGroup, Topic: setup.Topic, QueueID: q.id, QueueOffset: q.position, MaxMsgNums: 32,
		SysFlag: wire.PullSuspend, SuspendTimeoutMillis: pullSuspend.Milliseconds(), CommitOffset: q.position,
	}
	if addr == m.route[0] && q.position > 0 {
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
		q.move(h.NextBeginOffset)
		return
	}
	spinning := g.checkNoSpin(q, asked, &answer.Head, h.NextBeginOffset)
	g.noteDeliveries(answer.Body)
	q.position, q.from = h.NextBeginOffset, h.SuggestWhichBrokerID
	if answer.Head.Code != wire.CodePullRetryImmediately {
		q.servedBy, q.servedAt = addr, g.World.Now()
	}
	if succeeded(answer) && g.Rnd.Chance(1, 4) {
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

// move follows code 21: the member commits the new offset, and drops the queue until a rebalance.
func (q *ownedQueue) move(to int64) {
	if to > q.position { // A world's retention lasts seconds, and would outrun a member that paused.
		q.position = to
		q.pull()
		return
	}
	q.moved = true
	q.member.group.Mark(MovedBack)
	q.member.group.After(q.member.movesAfter, func() {
		if !q.dropped() {
			q.position = to
			q.commit()
			q.drop()
		}
	})
}
