package budget

import "lockstep/internal/invariant"

// Check counts the accounts and the jobs again, and asserts that each job will have its turn.
func (b *Budget) Check() {
	for _, a := range [...]*account{&b.sent, &b.held, &b.kept, &b.ticketed} {
		a.check()
	}
	for group, n := range b.reads { // tidy:unordered each is judged alone
		invariant.That(n > 0, "group %s has %d reads", group, n)
	}
	b.checkLanes()
	var ticketed int64
	for s, l := range b.lines { // tidy:unordered only sums are made
		invariant.That(l.tickets.Len() > 0, "session %d has a line without a ticket", s)
		invariant.That(l.serving == ((*l.tickets.Front()).serve != nil), "the first request of session %d is ready, or served, but not both", s)
		for i := l.tickets.First; i < l.tickets.Next; i++ {
			ticketed += int64((*l.tickets.At(i)).bytes())
		}
	}
	invariant.That(ticketed == b.ticketed.total, "the tickets have %d bytes, and %d are charged", ticketed, b.ticketed.total)
}

// CheckKept asserts that the budget is charged with what the held pulls and polls keep. Only a job keeps more.
func (b *Budget) CheckKept(kept int64) {
	invariant.That(kept == b.kept.total || b.jobs > 0 && kept < b.kept.total, "waiting requests keep %d bytes, and %d are charged", kept, b.kept.total)
}

func (a *account) check() {
	var total int64
	for s, bytes := range a.of { // tidy:unordered only sums are made
		invariant.That(bytes > 0, "session %d is charged %d bytes", s, bytes)
		total += bytes
	}
	invariant.That(total == a.total, "the sessions are charged %d bytes, and the total is %d", total, a.total)
}

// checkLanes asserts that each lane waits in exactly one place.
func (b *Budget) checkLanes() {
	jobs, crowded := 0, 0
	count := func(l *lane) {
		invariant.That(b.lanes[l.key] == l && l.jobs.Len() > 0, "a lane of session %d waits without a job", l.key.session)
		jobs += l.jobs.Len()
		if l.crowded {
			crowded++
		}
	}
	for i := b.ready.First; i < b.ready.Next; i++ {
		count(*b.ready.At(i))
	}
	for _, l := range b.parked {
		count(l)
	}
	invariant.That(b.running == nil && b.ready.Len()+len(b.parked) == len(b.lanes), "of %d lanes, %d are ready and %d parked", len(b.lanes), b.ready.Len(), len(b.parked))
	invariant.That(jobs == b.jobs && crowded == b.crowded, "%d jobs wait and %d lanes are crowded; counted are %d and %d", jobs, crowded, b.jobs, b.crowded)
}

// Lines counts the connections that have requests with a ticket.
func (b *Budget) Lines() int { return len(b.lines) }
