package consume

import (
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// A consumer beyond a queue's end may have read at a successor of which this master has not heard. So the move
// back waits until the master is confirmed (P22). Its target is fixed before that, so the wait skips nothing.
// An unconfirmed master refuses the pull, which leaves the consumer where a lost pull would.

// mayComeFromSuccessor reports whether an answer must wait for that confirmation.
func (cs *Service) mayComeFromSuccessor(q *pullQuery, out pullOutcome) bool {
	movesBack := out.code == wire.CodePullOffsetMoved && out.next < q.offset
	asksForEnd := q.offset-out.next >= longestLostTail
	// After an unclean election the position may stem from a lost tail, and a late move would skip messages.
	return movesBack && !asksForEnd && !cs.log.Epochs().Last().Unclean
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
