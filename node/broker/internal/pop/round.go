package pop

import (
	"cmp"
	"slices"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker/internal/budget"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/internal/unseen"
	"lockstep/node/wire"
)

const (
	// throttlePause is how often a poll looks whether other topics have made room in flight.
	throttlePause = 100 * time.Millisecond
	// maxUnloggedSkips is how many messages a waiting poll passes over before it logs that.
	maxUnloggedSkips = 4096
	// maxReadingPolls may wait for the disk beyond maxHeldPulls, so that idle consumers cannot starve those with a backlog.
	maxReadingPolls = 256
	// orderlyToken is the reviveQid by which RocketMQ's software recognises a FIFO handle.
	orderlyToken wire.PopToken = 999
)

// round is one pass over the polls of a subscription.
type round struct {
	*Service
	sub         *subscription
	now         inflight.Millis
	queues      int32 // readable ones
	inUse       int32 // those, and removed ones that still have messages in flight
	fifo        bool
	maxAttempts int32
	filters     []groupFilter // if the group has several
	unspent     int           // the work of compiling them, which the first poll pays

	// drained has the filters for which no queue has anything, unless a poll asks for an order of its own.
	drained []metadata.FilterDigest
}

// filterOf names a poll's filter in drained. What a search finds depends on it only if the poll has marks of its own.
func (pl *plan) filterOf() metadata.FilterDigest {
	if pl.sharesCursor() {
		return pl.poll.digest
	}
	return 0
}

// noteDrained follows a search that has found nothing, and spares the polls like it theirs.
func (pl *plan) noteDrained() {
	p := pl.poll
	searchedAll := !p.away && p.queue < 0 && p.takes() && (pl.fifo || !p.order)
	hasMark := slices.ContainsFunc(pl.parts, func(pt part) bool { return pt.ownMark != nil })
	if pl.candidates == 0 && searchedAll && !hasMark && !slices.Contains(pl.drained, pl.filterOf()) {
		pl.drained = append(pl.drained, pl.filterOf())
	}
}

// isDrained reports whether a poll's search would find nothing, as another one's has. A repeated pop looks for its own batch.
func (pl *plan) isDrained() bool {
	p := pl.poll
	return slices.Contains(pl.drained, pl.filterOf()) && !p.order && !pl.table().Received(pl.sub.key, p.receive)
}

// try reports whether the poll has ended.
func (pl *plan) try() bool {
	r, p := pl.round, pl.poll
	now, first := r.env.Now.Mono, !p.tried
	p.tried = true
	if p.queue >= r.queues {
		r.refuse(p.caller, refusal(wire.CodeInvalidParameter, "queueId[%d] is illegal, topic:[%s] topicConfig.readQueueNums:[%d]", p.queue, r.sub.key.Topic, r.queues))
		return true
	}
	reading := p.outstanding > 0 && now < p.readBy
	if awaitsReserved := p.reserved && p.outstanding > 0; !reading && !awaitsReserved {
		pl.paid = r.release(p)
	}
	switch {
	case p.parked, reading:
		pl.working = true
	case r.mayVisit(p):
		pl.move()
		return true
	case !first && now < p.end && pl.isDrained():
	case (p.takes() || p.starts || p.away) && !r.start(p):
		pl.working = true
	default:
		pl.goBack()
		pl.search()
		if pl.settle() {
			return true
		}
		if !pl.working && !p.owed {
			p.fetched = fetched{}
		}
	}
	if pl.visitEnds() {
		pl.move()
		return true
	}
	end := p.end
	if pl.working {
		end = max(end, p.arrived.Add(workTime))
	}
	switch {
	case p.refusal != nil:
		r.refuse(p.caller, p.refusal)
	case now >= end:
		pl.giveUp(wire.CodePollingTimeout)
	case first && r.waiting-maxReadingPolls > r.o.MaxHeldPulls,
		!p.admitted && !pl.working && !r.mayWait():
		pl.giveUp(wire.CodePollingFull)
	default:
		p.admitted = p.admitted || !pl.working
		r.sub.held++
		r.sub.wakeAt(end)
		pl.setTimer()
		pl.setVisitTimer()
		return false
	}
	return true
}

// mayWait reports whether one more of the polls that have arrived may wait for new messages.
func (r *round) mayWait() bool {
	return r.sub.held < r.o.PopPollingSize && budget.HasShare(r.pollsOfGroup[r.sub.key.Group]-1, r.waiting-1, r.o.MaxHeldPulls)
}

// settle acts on what the search found, and reports whether it answered the poll.
func (pl *plan) settle() bool {
	p := pl.poll
	pl.writeAside()
	pl.settleMarks()
	if p.takes() {
		pl.endUndeliverable()
	}
	if len(pl.missing) > 0 && (pl.found == 0 || !p.hasRead || p.owed) {
		if reads := pl.admittedReads(); len(reads) > 0 {
			pl.read(p, reads)
		}
		pl.working = true
		return false
	}
	switch {
	case p.owed && pl.incomplete: // the rest would stay invisible for a consumer that has never seen it
		return false
	case pl.found == 0:
		pl.noteDrained()
		pl.logSkips(maxUnloggedSkips)
		return false
	case p.code == wire.ReqNotification:
		pl.conclude(pl.notice(pl.sub.key, wire.NotificationResponse{HasMsg: true}))
	case !pl.paid && !pl.hasMemory(pl.bytes):
		return false
	case p.code == wire.ReqPeek:
		pl.answer(p.caller, pl.header(0), pl.body())
	default:
		pl.deliver()
	}
	return true
}

// setTimer names the next time at which the poll may get further without a fact.
func (pl *plan) setTimer() {
	now, p := pl.env.Now.Mono, pl.poll
	switch {
	case p.parked:
	case p.outstanding > 0 && p.readBy > now:
		pl.sub.wakeAt(p.readBy)
	case pl.working:
		pl.sub.wakeAt(now + 1)
	case pl.throttled:
		pl.sub.wakeAt(now.Add(throttlePause))
	}
}

// wakeWhen has the polls tried again when a message may return.
func (r *round) wakeWhen(t inflight.Millis) {
	if t != inflight.Never {
		r.sub.wakeAt(max(r.clock.When(metadata.Millis(t)), r.env.Now.Mono+1))
	}
}

// deliver logs the receive and queues its answer.
func (pl *plan) deliver() {
	p, body := pl.poll, pl.body()
	token := cmp.Or(pl.repeats, pl.newToken())
	pl.wakeWhen(pl.after(p.invisible))
	var updates []inflight.Update
	for i := range pl.parts {
		part := &pl.parts[i]
		u := inflight.Update{Key: pl.sub.key, Queue: part.id, Cursor: part.cursor}
		for _, d := range part.deliveries {
			m := inflight.Message{Offset: d.Offset, Until: pl.after(p.invisible), Receive: p.receive, Token: token, Attempts: d.attempt, Owner: p.owner}
			if p.owner != 0 {
				m.Period = int32(p.invisible)
			}
			if pl.repeats != 0 {
				m.Until = max(m.Until, d.Until)
			} else if d.Attempts > 0 {
				pl.counts.Redelivered++
			}
			u.Put = append(u.Put, m)
		}
		if len(u.Put) > 0 && pl.ordered() && pl.repeats == 0 {
			pl.leaveBehind(part)
		}
		if len(u.Put) > 0 || u.Cursor > pl.cursor(part.id) {
			updates = append(updates, u)
		}
		pl.markMissed(part)
	}
	pl.write(updates...)
	for i := range pl.parts {
		pl.moveOwnMark(&pl.parts[i])
	}
	pl.answers.expect(p, p.home, token, pl.env.Now.Mono)
	if pl.env.Audit != nil {
		pl.answers.auditAnswer(p, token, pl.env.Now.Mono)
	}
	pl.counts.Delivered += int64(pl.found)
	pl.consumers.CountPop(pl.sub.key.Topic, pl.sub.key.Group, pl.found, len(body))
	pl.await(p.caller, pl.header(token), body)
}

// newToken differs from the earlier tokens of a message, also from those that a log has lost.
func (sv *Service) newToken() wire.PopToken {
	token := wire.PopToken(prng.Hash(uint64(sv.epoch), uint64(sv.log.End()), uint64(sv.env.Now.Wall)) >> 33)
	return max(token, orderlyToken+1)
}

func (pl *plan) header(token wire.PopToken) *replog.Result {
	return &replog.Result{Remark: "FOUND", Header: wire.EncodeExt(&wire.PopResponse{
		PopTime: max(pl.env.Now.Wall, 1), InvisibleTime: pl.poll.invisible, Token: token, RestNum: pl.rest()})}
}

// rest counts the messages that the group has not received.
func (pl *plan) rest() (n int64) {
	for id := range pl.queuesOf(pl.poll) {
		first, end := pl.bounds(id)
		n += max(end-max(first, pl.cursor(id)), 0)
	}
	return n
}

// giveUp answers a poll that has found nothing.
func (pl *plan) giveUp(code int32) {
	p := pl.poll
	pl.logSkips(1)
	switch group := pl.sub.key.Group; {
	case p.owed: // "no message" would let its owner go on renewing the batch
		pl.refuse(p.caller, refusal(wire.CodeSystemError, "the messages of this attemptId could not be read in time: they return after their invisible time"))
	case code == wire.CodePollingTimeout && p.promisesStart() && pl.queues > 0 && !pl.hasStarted(pl.sub.key):
		pl.refuse(p.caller, startNotStored(pl.sub.key))
	case pl.throttled:
		pl.counts.Throttled++
		pl.refuse(p.caller, refusal(wire.CodeSystemBusy, "[OVERLOAD]too many messages in flight: %d of group %s (maxInFlightPerGroup), %d of all groups "+
			"(maxInFlightMessages); acknowledge what was received", pl.table().InGroup(group), group, pl.table().Len()))
	default:
		if code == wire.CodePollingFull {
			pl.env.LeftOut(unseen.LongPoll, code, "a pop of group "+group+" may not wait for messages: raise popPollingSize or maxHeldPulls")
		}
		if p.takes() {
			pl.consumers.CountPop(pl.sub.key.Topic, group, 0, 0)
		}
		pl.conclude(pl.nothing(pl.sub.key, p, code, pl.rest()))
	}
}

// conclude sends an answer that hands out no message.
func (pl *plan) conclude(r *replog.Result) {
	if p := pl.poll; p.started || pl.startUnconfirmed(pl.sub.key) || pl.filtersUnconfirmed() { // the client may now send, and expect the group to get that
		pl.await(p.caller, r, nil)
		pl.env.Changed()
	} else {
		pl.answer(p.caller, r, nil)
	}
}

// nothing is the answer without messages.
func (sv *Service) nothing(k inflight.Key, p *poll, code int32, rest int64) *replog.Result {
	switch p.code {
	case wire.ReqNotification:
		return sv.notice(k, wire.NotificationResponse{PollingFull: code == wire.CodePollingFull})
	case wire.ReqPeek:
		code = wire.CodePullNotFound
	}
	return &replog.Result{Code: code, Remark: "NO_MESSAGE_IN_QUEUE",
		Header: wire.EncodeExt(&wire.PopResponse{PopTime: max(sv.env.Now.Wall, 1), InvisibleTime: p.invisible, RestNum: rest})}
}

// logSkips moves the cursors past what the poll's filter has passed over, where that is at least
// so many messages.
func (pl *plan) logSkips(least int64) {
	p := pl.poll
	if len(p.skipped) == 0 || !p.takes() {
		return
	}
	var updates []inflight.Update
	for id := range pl.queuesOf(p) {
		if s, cursor := p.skipped[id], pl.cursor(id); s.from <= cursor && s.to-cursor >= least {
			updates = append(updates, inflight.Update{Key: pl.sub.key, Queue: id, Cursor: s.to})
		}
	}
	pl.write(updates...)
}
