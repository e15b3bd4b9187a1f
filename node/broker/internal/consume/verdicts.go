package consume

import (
	"fmt"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/position"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// position is the pull as package position sees it.
func (q *pullQuery) position() *position.Pull {
	from := position.Origin{Session: q.session, Forwarded: q.forwarded}
	return &position.Pull{
		Origin: from, Queue: q.groupQueue(), Offset: q.offset, Progress: q.progress,
		Broadcast: q.broadcast || q.broadcaster != 0, Broadcaster: q.broadcaster, OfMember: q.ofMember, Habits: habitsOf(q.client),
	}
}

func habitsOf(c *wire.Client) position.Habits {
	return position.Habits{KeepsOffset: c.KeepsOffsetAfterMove, CommitsFailures: c.CommitsAfterFailedSendBack}
}

func (q *pullQuery) groupQueue() metadata.GroupQueue {
	return metadata.GroupQueue{Group: q.group, Topic: q.key.Topic, Queue: q.key.ID}
}

// carryOut applies a verdict to a pull, and reports whether that has answered it.
func (cs *Service) carryOut(q *pullQuery, v position.Verdict) (answered bool) {
	switch v.Action {
	case position.Refuse:
		cs.failPull(q, wire.CodeSystemError, positionUnknown)
		return true
	case position.Move:
		cs.movePull(q, v)
		return true
	case position.Rewind:
		out := pullOutcome{code: wire.CodePullRetryImmediately, remark: "NO_MATCHED_MESSAGE", next: v.Target}
		cs.answerPull(cs.log.QueueOf(q.key.Topic, q.key.ID), q, out)
		return true
	}
	q.stalled = v.Action == position.Stall
	if v.Replay.AtMaster {
		q.usual, q.slow = 0, 0
	}
	if len(v.Replay.Except) > 0 {
		q.filter = q.filter.Without(v.Replay.Except)
		q.end = v.Replay.End
	}
	if v.Replay.InOrder {
		q.seeksMissed = true
		q.maxMsgs = 1
	}
	return false
}

const positionUnknown = "the consumer may not have begun at its group's offset, and this broker cannot tell that now: pull again"

// movePull answers with code 21. It logs the move unless an operator has asked for it.
func (cs *Service) movePull(q *pullQuery, v position.Verdict) {
	if v.Reason != position.Reset {
		var why string
		switch v.Reason {
		case position.LostTail:
			why = "it may have read messages that this master lacks"
		case position.LostRetry:
			why = "its C++ consumer may have lost the retry of a failed message"
		default:
			why = "its consumer would skip messages"
		}
		cs.env.Emit(event.Event{Kind: event.ConsumerMoved, Text: fmt.Sprintf(
			"group %s goes back from offset %d to %d in queue %d of %s: %s", q.group, q.offset, v.Target, q.key.ID, q.key.Topic, why)})
	}
	out := pullOutcome{code: wire.CodePullOffsetMoved, remark: wire.RemarkOffsetReset, next: v.Target, reason: v.Reason}
	cs.answerPull(cs.log.QueueOf(q.key.Topic, q.key.ID), q, out)
}

// noteAnswer tells the tracker where an answer takes its consumer.
func (cs *Service) noteAnswer(q *pullQuery, out pullOutcome) {
	switch {
	case out.code == wire.CodePullOffsetMoved:
		cs.positions.Moved(q.position(), out.next, out.reason)
	case out.next > q.offset:
		cs.positions.Served(q.position(), out.next)
	case out.code == wire.CodePullNotFound && q.client.KeepsOffsetAfterMove && !q.stalled:
		cs.positions.FoundNothing(q.position())
	}
}

// redirect answers a waiting pull that an offset reset sends elsewhere, and reports whether it did.
func (cs *Service) redirect(q *pullQuery) bool {
	v := cs.positions.Redirect(q.position())
	return v.Action == position.Move && cs.carryOut(q, v)
}

// leavesLostTail answers a waiting pull whose position may stem from a lost tail, and reports whether it did.
func (cs *Service) leavesLostTail(q *pullQuery) bool {
	v, doubted := cs.positions.CheckLostTail(q.position())
	return doubted && cs.carryOut(q, v)
}

// answerQuery carries out the verdict on an offset query, which is Move, Await or Pass.
func (cs *Service) answerQuery(s node.SessionID, f *wire.Frame, q *position.Query, v position.Verdict) {
	switch v.Action {
	case position.Move:
		cs.env.ReplyOK(s, f, &wire.OffsetResponse{Offset: v.Target})
	case position.Await:
		cs.serveAfterStart(s, f, metadata.OffsetKey{Group: q.Queue.Group, Topic: q.Queue.Topic})
	default:
		cs.env.Reply(s, f, wire.CodeQueryNotFound, "Not found, maybe this group consumer boot first", nil, nil)
	}
}

// CertainOffset implements metadata.Consumers.
func (cs *Service) CertainOffset(s node.SessionID, k metadata.GroupQueue, offset int64, from *wire.Client) (certain int64, counts bool) {
	v := cs.positions.Commit(s, k, offset, habitsOf(from))
	return v.Target, v.Action != position.Stall
}

// NoteCommit implements metadata.Consumers.
func (cs *Service) NoteCommit(s node.SessionID, named *wire.Member, k metadata.OffsetKey, queue int32, offset int64) {
	cs.positions.Committed(cs.positions.OriginOf(s, named, k), metadata.GroupQueue{Group: k.Group, Topic: k.Topic, Queue: queue}, offset)
}

// ReadAtSlave implements metadata.Consumers.
func (cs *Service) ReadAtSlave(k metadata.GroupQueue, from int64) { cs.positions.ReadAtSlave(k, from) }

// SendBackFailed implements produce.Consumers.
func (cs *Service) SendBackFailed(b *replog.SendBack) {
	if b.Topic == "" {
		cs.positions.UnknownSendBackFailed(b.Group)
		return
	}
	cs.positions.SendBackFailed(metadata.GroupQueue{Group: b.Group, Topic: b.Topic, Queue: b.Queue}, b.QueueOffset)
}

// NotePop implements pop.Consumers.
func (cs *Service) NotePop(k metadata.OffsetKey, f metadata.Filter, until node.Time) {
	cs.positions.NotePop(k, f, until)
}

// PoppedUntil implements pop.Consumers.
func (cs *Service) PoppedUntil(k metadata.OffsetKey, digest metadata.FilterDigest) node.Time {
	return cs.positions.PoppedUntil(k, digest)
}
