package mutants

func popMutant(name, rule, why, file, old, with string) Mutant {
	return Mutant{Name: name, Rule: rule, Why: why, File: "node/broker/internal/" + file, Old: old, New: with, Drills: []string{"M-pop", "R"}}
}

func retryMutant(name, why, file, old, with string) Mutant {
	m := popMutant(name, "C7", why, file, old, with)
	m.Drills, m.Seeds = []string{"R"}, 200
	return m
}

// What keeps the promises of pop consumption.
var _ = add(
	popMutant("pop-cursor-committed", "C1", "the committed offset passes unacknowledged messages",
		"inflight/table.go", "return q.Floor()", "return q.cursor"),
	popMutant("pop-left-out-of-checkpoint", "C1", "a checkpoint forgets the messages in flight",
		"metadata/dump.go", "\t\tb = appendFramed(b, popUpdate, payload)\n", ""),
	popMutant("pop-answered-at-once", "C2", "a failover forgets a delivery, so a FIFO queue gets two holders",
		"pop/round.go", "pl.await(p.caller, pl.header(token), body)", "pl.answer(p.caller, pl.header(token), body)"),
	popMutant("pop-ack-answered-at-once", "C2", "an acknowledged message returns after a failover",
		"pop/receipt.go", "sv.await(r.caller, r.result, nil)", "if r.result == nil {\n\t\t\tr.result = &replog.Result{}\n\t\t}\n\t\tsv.answer(r.caller, r.result, nil)"),
	popMutant("pop-any-handle-counts", "C3", "a former holder ends or prolongs its successor's message",
		"pop/receipt.go", "held && m.Token == h.token && m.Token != 0", "held"),
	popMutant("pop-torn-dead-letter-lost", "C4", "a failover between the record and its copy loses the message",
		"metadata/tables.go", "\t\tPop{md}.restoreTornDeadLetters(now)\n", ""),
	popMutant("pop-dead-letter-stays", "C4", "a message becomes a dead letter again and again",
		"metadata/pop.go", "u.End = append(u.End, m.Offset)", "u.Put = append(u.Put, m)"),
	popMutant("pop-dead-letter-early", "C4", "a message loses its last attempt",
		"pop/plan.go", "d.attempt > pl.maxAttempts", "d.attempt >= pl.maxAttempts"),
	popMutant("pop-fifo-not-blocked", "C5", "a FIFO queue has two holders",
		"pop/fifo.go", "until := pl.owners.deadline(m); until > pl.now", "until := pl.owners.deadline(m); until < 0"),
	popMutant("pop-fifo-overtaken", "C5", "a FIFO group is served like any other",
		"pop/plan.go", "case pl.ordered():", "case pl.ordered() && id < 0:"),
	popMutant("pop-fifo-moves-past-failure", "C5", "a FIFO queue gives out new messages behind one that keeps failing",
		"pop/fifo.go", "\t\tpl.closed = pl.found > 0\n\t}\n", "\t\tpl.closed = pl.found > 0\n\t}\n\tpl.searchNew(pt)\n"),
	popMutant("pop-fifo-untried-counted", "C5", "messages become dead letters with the one that they wait behind",
		"pop/fifo.go", "\t\t\tm.Spare()\n", ""),
	popMutant("pop-returns-early", "C6", "a message returns within its invisible time",
		"pop/service.go", "inflight.Millis(millis+min(millis, 1))", "inflight.Millis(millis/4)"),
	popMutant("pop-never-returns", "C6", "an unacknowledged message is never delivered again",
		"pop/plan.go", "q.Due(pl.now, ", "q.Due(-1, "),
	retryMutant("pop-retries-stranded", "a group that has moved to gRPC never gets its retries",
		"pop/retries.go", "return started && !r.consumers.Subscribed(", "return false && started && !r.consumers.Subscribed("),
	retryMutant("pop-retry-of-another-topic", "a consumer gets the retries of a topic that it does not read",
		"pop/retries.go", "if !named || string(topic) == pl.poll.home {", "if !named || len(topic) > 0 {"),
)
