package mutants

// Bugs that only make a right answer late, and those that the workload "filters" finds.

var _ = add(
	Mutant{
		Name: "exit-noticed-only-at-first", Rule: "P22",
		Why:  "a group that has failed over before waits for the heartbeat time-out when its master exits",
		File: electionDir + "early.go",
		Old:  "return rec.Lost || o == nil || o.ClosedAt > 0", New: "return rec.Lost || o == nil || o.ClosedAt > 0 && rec.Epoch < 3",
		Drills: []string{"R"},
	},
	Mutant{
		Name: "held-pull-skips-a-message", Rule: "long polls",
		Why:  "a held pull with an SQL92 filter sleeps beside a message that it wants",
		File: "node/broker/internal/consume/selector.go",
		Old:  "return out.messages > 0 || out.next", New: "return out.messages > 1 || out.next",
		Drills: []string{"R"},
	},
	Mutant{
		Name: "pop-misses-its-tag", Rule: "long polls",
		Why:  "a waiting pop is not woken by a message with its tag",
		File: "node/broker/internal/pop/watch.go",
		Old:  "set != nil && !done[set] {", New: "set != nil && done[set] {",
		Drills: []string{"R"},
	},
	Mutant{
		Name: "sql-unknown-negated", Rule: "SQL92",
		Why:  "NOT selects a message that lacks the property",
		File: "node/broker/internal/sql92/condition.go",
		Old:  "return truthOf(t == isFalse)", New: "return truthOf(t != isTrue)",
		Edits:  []Edit{{File: "node/broker/internal/sql92/condition.go", Old: "if t == isUnknown || t == isInvalid {", New: "if t == isInvalid {"}},
		Drills: []string{"R"}, Seeds: 300,
	},
	Mutant{
		Name: "slave-gets-one-batch-at-a-time", Rule: "speed of a copy",
		Why:    "a master waits for each batch's acknowledgement, so a distant slave catches up slowly",
		File:   "node/broker/internal/replication/transfer.go",
		Old:    "for r.sent < ms.log.End() && int64(r.sent-r.acked) < ms.o.HATransferWindow {",
		New:    "for window := min(ms.o.HATransferWindow, 2*int64(ms.o.HATransferBatchSize)); r.sent < ms.log.End() && int64(r.sent-r.acked) < window; {",
		Drills: []string{"M-copy-speed"},
	},
	Mutant{
		Name: "chunks-stay-small", Rule: "speed of a copy",
		Why:  "a DLedger leader never enlarges its chunks, so a distant member catches up slowly",
		File: dledgerDir + "chunksize.go",
		Old:  "min(fits, 2*carried)", New: "min(fits, carried)",
		Drills: []string{"M-copy-speed"},
	},
)
