package sendqueue

import "lockstep/internal/invariant"

// Check counts the send queue again, and asserts its order and its limit.
func (q *Queue) Check() {
	q.window.Check()
	var bytes int64
	slowed := 0
	for i, l := range q.lines.heap {
		invariant.That(l.index == i && q.lines.bySession[l.session] == l, "the line of session %d is not where the queue looks for it", l.session)
		l.check()
		bytes += l.charged
		if l.slowed {
			slowed++
		}
	}
	invariant.That(len(q.lines.bySession) == q.lines.Len(), "%d connections have queued sends, and %d take turns", len(q.lines.bySession), q.lines.Len())
	invariant.That(bytes == q.lines.charged, "the queued sends have %d bytes, and %d are counted", bytes, q.lines.charged)
	invariant.That(bytes <= overdraft*q.o.MaxSendQueueBytes && q.lines.refusable <= q.o.MaxSendQueueBytes,
		"the queued sends have %d bytes, and the refusable ones %d, of %d", bytes, q.lines.refusable, q.o.MaxSendQueueBytes)
	invariant.That(len(q.tries.habits) <= len(q.tries.calls), "the habits of %d connections outlast their calls", len(q.tries.habits))
	invariant.That(len(q.tries.calls) <= q.lines.count+q.tries.failed.Len(), "%d calls are remembered for %d queued sends", len(q.tries.calls), q.lines.count)
	invariant.That(slowed == q.slowed, "%d connections are slowed, and %d have a send whose turn resumes them", q.slowed, slowed)
}

func (l *line) check() {
	var bytes int64
	unheard, awaited := 0, 0
	for i := range l.sends {
		x := &l.sends[i]
		invariant.That(i == 0 || l.sends[i-1].number < x.number, "the queued sends of session %d are out of order", l.session)
		bytes += x.charge()
		if x.waitsAs.mayBeUnheard() {
			unheard++
		}
		if x.waitsAs.mayBeAwaited() {
			awaited++
		}
	}
	invariant.That(len(l.sends) > 0, "session %d takes turns without a send", l.session)
	invariant.That(bytes == l.charged && unheard == l.unheard && awaited == l.awaited, "the queued sends of session %d are miscounted", l.session)
	invariant.That(!l.slowed || unheard > 0, "session %d is slowed without a one-way send", l.session)
}
