package mutants

// What keeps consumers from skipping or sharing messages.

var _ = add(
	Mutant{
		Name: "locks-not-inherited", Rule: "queue locks",
		Why:  "a new master starts without locks: two orderly consumers read one queue",
		File: "node/broker/internal/queuelock/manager.go", Old: "\t\tlm.inheritLocks(now)\n", New: "",
		Drills: []string{"M-queue-lock"},
	},
	Mutant{
		Name: "send-back-error-answered", Rule: "code 36",
		Why:  "a Go client is told that its message was not stored, takes that as success and drops it",
		File: "node/broker/internal/produce/sendback.go", Old: "wire.MisreadsRefusal(&r.frame.Head) }", New: "false }",
		Drills: []string{"M-send-back"},
	},
	Mutant{
		Name: "store-host-is-dead", Rule: "code 36",
		Why:  "a C++ consumer sends failed messages back to the dead master that stored them, and commits",
		File: "node/broker/internal/consume/pull.go", Old: "out.messages > 0 && cs.namesItself(q)", New: "false",
		Drills: []string{"M-cpp-retry"},
	},
	Mutant{
		Name: "refused-send-back-dropped", Rule: "Q11",
		Why:  "a master that cannot write refuses the send-back of a C++ consumer, which commits",
		File: "node/broker/internal/produce/sendback.go", Old: "\t\tpr.consume.SendBackFailed(r.failed)\n", New: "",
		Drills: []string{"M-cpp-retry"}, Plan: "cpp-send-back-is-refused",
	},
	Mutant{
		Name: "cpp-reconnect-trusted", Rule: "Q11",
		Why:  "a C++ consumer whose send-back has found no server commits the failed message on its next connection",
		File: "node/broker/internal/position/retries.go", Old: "return t.records.counts.steady >= maxFirstPulls", New: "return true",
		Drills: []string{"M-cpp-retry"}, Scope: "position-cpp-retry",
	},
	Mutant{
		Name: "commit-passes-a-refused-send-back", Rule: "Q11",
		Why:  "a C++ consumer is moved back after a refusal, but its commit of the failed message counts",
		File: "node/broker/internal/position/commit.go", Old: "if h.CommitsFailures && t.mayPassFailure(s, k) {", New: "if false {",
		Drills: []string{"M-cpp-retry"}, Scope: "position-cpp-retry",
	},
	Mutant{
		Name: "cpp-broadcaster-gets-batches", Rule: "code 36",
		Why:  "a broadcasting C++ consumer never sees the messages after one that its listener fails",
		File: "node/broker/internal/consume/pull.go", Old: "if dropsRestOfAnswer(q.client, h, m) {", New: "if false {",
		Drills: []string{"M-cpp-retry"},
	},
	Mutant{
		Name: "table-imported-without-evidence", Rule: "M2",
		Why:  "a damaged JSON table overrides the log: consumers skip messages",
		File: "storage/internal/tables/tables.go", Old: "Unexplained: !foreign", New: "Unexplained: false",
		Drills: []string{"M-damaged-table"},
	},
	Mutant{
		Name: "send-back-allows-one-more-retry", Rule: "dead letters",
		Why:  "a message that has used up its retries is delivered once more",
		File: "node/broker/internal/produce/sendback.go", Old: "} else if retries >= limit ||", New: "} else if retries > limit ||",
		Drills: []string{"R"}, Seeds: 300,
	},
)
