package workload

import (
	"strings"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// steadyRead says that one master has served a queue on one connection, without a gap from an offset that the member
// had stated as its progress. That master knows that the member has missed nothing from there on. The zero value says nothing.
type steadyRead struct {
	epoch ha.MasterEpoch
	from  int64
}

// after follows a pull with a progress. epoch is that of the master which has answered it, or 0 for any other node.
func (r steadyRead) after(epoch ha.MasterEpoch, progress int64, answer *wire.Frame) steadyRead {
	switch {
	case answer == nil, epoch == 0:
		return steadyRead{}
	case epoch == r.epoch:
		return r
	case progress > 0 && succeeded(answer):
		return steadyRead{epoch, progress}
	}
	return steadyRead{}
}

// needless reports a move that only repeats what this master has served.
func (r steadyRead) needless(position int64, move *wire.PullResponse) bool {
	return r.epoch != 0 && r.from <= move.NextBeginOffset && move.NextBeginOffset < position && position <= move.MaxOffset
}

// epochAt is the epoch that the node at an address serves as master, or 0.
func (g *consumerGroup) epochAt(addr string) (epoch ha.MasterEpoch) {
	if host, _, _ := strings.Cut(addr, ":"); !isProxy(addr) {
		epoch, _ = g.Judge.Serving(host)
	}
	return epoch
}

// checkNoRepeat takes the answer to a pull, which went to a master of that epoch.
func (g *consumerGroup) checkNoRepeat(q *ownedQueue, addr string, epoch ha.MasterEpoch, progress int64, answer *wire.Frame) {
	if epoch != g.epochAt(addr) {
		epoch = 0
	}
	q.read = q.read.after(epoch, progress, answer)
	var h wire.PullResponse
	if answer != nil && answer.Head.Code == wire.CodePullOffsetMoved && answer.Header(&h) == nil && q.read.needless(q.position, &h) {
		g.Fail(positionJudge, "repeat", "a %s member goes back from offset %d to %d of queue %d, although this master has served it from %d on",
			q.member.name, q.position, h.NextBeginOffset, q.id, q.read.from)
	}
}
