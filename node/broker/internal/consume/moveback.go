package consume

import (
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// A consumer beyond a queue's end may have read at a successor of which this master has not heard. So the move
// back waits until the master is confirmed (P22). Its target is fixed before that, so the wait skips nothing.
// An unconfirmed master refuses the pull.
//
// A position from another log must not be refused: the consumer would skip what arrives before its next try, and
// that is worse than a repeat. So the move waits only if the group's stored offset shows that it reads this log.

// mayComeFromSuccessor reports whether an answer must wait for that confirmation.
func (cs *Service) mayComeFromSuccessor(q *pullQuery, out pullOutcome) bool {
	movesBack := out.code == wire.CodePullOffsetMoved && out.next < q.offset
	asksForEnd := q.offset-out.next >= longestLostTail
	return movesBack && !asksForEnd && cs.readsThisLog(q)
}

// readsThisLog is false for a consumer that keeps its own offsets, and for any that may have read a lost tail.
func (cs *Service) readsThisLog(q *pullQuery) bool {
	b := cs.boundsOf(q.groupQueue())
	hasCommitted := b.stored != metadata.NoOffset && b.stored <= b.end
	return hasCommitted && !q.broadcast && !cs.log.Epochs().Last().Unclean
}

// moveBackOnceConfirmed sends such an answer, or refuses the pull.
func (cs *Service) moveBackOnceConfirmed(q pullQuery, out pullOutcome) {
	resets := cs.metadata.ResetCount()
	q.filter = everything // its own would stay in memory without a charge
	cs.confirm(func(why *replog.Refusal) {
		switch {
		case cs.env.KindOf(q.session) != env.SessionClient:
		case why != nil:
			cs.failPull(&q, why.Code, "the offset is beyond this broker's end of the queue, and "+why.Remark)
		case resets != cs.metadata.ResetCount() && cs.redirect(cs.env.Now, &q):
		default:
			cs.answerPull(cs.log.QueueOf(q.key.Topic, q.key.ID), &q, out)
		}
	})
}
