package sendqueue

import (
	"sort"

	"lockstep/node"
	"lockstep/node/broker/internal/overload"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// sweep ends the waits that lead nowhere.
func (q *Queue) sweep() {
	limits := q.limits()
	// A line that has less than half its share of what may wait is served in time, because the lines take turns.
	overloaded, heavy := q.judgeOverload(), q.narrowSize/2/overload.Bytes(q.lines.Len())
	// Nobody awaits what is older, and a flood makes that part long.
	recent := q.sweptAt.Add(-max(q.o.MaxSendWait(), limits.Patience) - limits.Patience)
	q.sweptAt = q.env.Now.Mono
	for _, l := range q.lines.all() {
		for len(l.sends) > 0 && q.turnsAway(l.session, l.sends[0].waitsAs.mayBeUnheard()) && !q.waits(l) {
			q.serve(l)
		}
		if l.awaited > 0 {
			q.sweepLine(l, recent, overloaded && l.size >= heavy)
		}
	}
}

// sweepLine looks at the sends that were queued since a time.
func (q *Queue) sweepLine(l *line, since node.Time, sheds bool) {
	from := sort.Search(len(l.sends), func(i int) bool { return l.sends[i].queued >= since })
	ahead := l.size
	for i := from; i < len(l.sends); i++ {
		ahead -= l.sends[i].Size
	}
	frontSize := q.narrowSize / 4 / overload.Bytes(q.lines.Len()) // the lines take turns
	q.lines.drop(l, from, func(x *queuedSend) bool {
		// An early answer at the front would come too late: the send would be stored before its repeat, and neither would succeed.
		front := x.waitsAs.mayBeUnheard() && ahead < frontSize
		ends := x.superseded || x.waitsAs.mayBeAwaited() && q.endWait(l, x, sheds && !front)
		if ends {
			q.tries.leave(x.Ticket)
		} else {
			ahead += x.Size
		}
		return ends
	})
	q.relieve(l)
}

// endWait answers an awaited send that has waited too long. It reports whether the send leaves the queue.
func (q *Queue) endWait(l *line, x *queuedSend, sheds bool) (leaves bool) {
	why := q.expired(x, sheds)
	switch {
	case why == nil:
		return false
	case x.waitsAs.mayBeUnheard():
		if q.showsExcess(x) {
			q.window.Shed(q.env.Now.Mono, q.limits())
		}
		q.answerEarly(l, x)
		return false
	}
	q.tries.expectRepeat(q.env.Now.Mono, x.Ticket, q.limits().Patience)
	q.producer.Refuse(l.session, &x.frame, why)
	return true
}

// showsExcess reports that a send which may be one-way has waited out a full window. That counts for C++ also if its backlog
// was taken for a loader's, because its repeats would never end. A loader of the Go client gets through with its further tries.
func (q *Queue) showsExcess(x *queuedSend) bool {
	now, limits := q.env.Now.Mono, q.limits()
	spared := !wire.ClientOf(&x.frame.Head).RenewsKeyInRetry && q.window.Spares(now, limits)
	return q.diskReadyAt >= x.queued && q.window.Moves(now, limits) && q.jobsFill() && !spared
}

// answerEarly ends the wait of a client that may not be listening. Its send keeps its turn, as a one-way send.
func (q *Queue) answerEarly(l *line, x *queuedSend) {
	now, limits := q.env.Now.Mono, q.limits()
	q.producer.AnswerEarly(l.session, &x.frame)
	q.tries.expectRepeat(now, x.Ticket, limits.Patience)
	q.window.OneWay(now, x.Size, limits)
	q.lines.note(l, x, -1)
	x.waitsAs = OneWay
	x.frame.Head.Flag |= wire.FlagOneway
	q.lines.note(l, x, 1)
}

// expired is the refusal of a queued send that waits no longer, or nil.
func (q *Queue) expired(x *queuedSend, sheds bool) *replog.Refusal {
	now, limits := q.env.Now.Mono, q.limits()
	waited, limit := now.Sub(x.queued), q.o.MaxSendWait()
	if forWindow := q.windowed() && q.diskReadyAt >= x.queued; forWindow { // without a window, it would have been stored
		limit = max(limit, limits.Lifetime())
	}
	if x.waitsAs.mayBeUnheard() { // a repeat after the client's own time-out would be none, so the answer must surely come first
		limit = min(limit, limits.Patience*3/4)
	}
	// After one time-out such a client adds copies of all its open sends, which nothing can recognise as repeats.
	if c := wire.ClientOf(&x.frame.Head); c.RepeatsOpenSendsAfterTimeout && c.RenewsKeyInRetry && q.window.Narrow(now) {
		limit = min(limit, limits.InTime())
	}
	switch {
	case sheds && waited >= q.window.MaxWait(now, limits) && q.producer.Sheddable(&x.frame):
		q.window.Shed(now, limits)
		return replog.Busy(replog.ThrottleOverload, wire.RemarkSaturated+" %d bytes a second (refuseOverload)", int64(q.window.Carried(limits)))
	case waited >= limit:
		return replog.Busy(replog.ThrottleQueueTimeout,
			"[TIMEOUT_CLEAN_QUEUE]broker busy: the send waited %d ms for the disk or the replicas (sendQueueTimeoutMillis)", limit.Milliseconds())
	}
	q.sweepAt = min(q.sweepAt, x.queued.Add(limit))
	return nil
}
