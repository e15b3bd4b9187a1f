package mutants

// DLedger mode.
var _ = add(
	Mutant{
		Name: "holder-awaited-for-ever", Rule: "Raft",
		Why:  "a member that copies the log anew withholds its vote for as long as its former leader is away",
		File: dledgerDir + "discarded.go",
		Old:  "m.holderTicks++;", New: "m.holderTicks = 0;",
		Drills: []string{"R"}, Plan: "holder-awaited-for-ever",
	},
	Mutant{
		Name: "raft-ack-before-sync", Rule: "P11",
		Why:  "a follower acknowledges entries that are not on its disk",
		File: "node/broker/internal/dledger/ready.go",
		Old:  " && m.held.Front().end <= m.log.Durable()", New: "",
		Drills: []string{"F3"}, Scope: "dledger-follows",
	},
	Mutant{
		Name: "raft-shows-uncommitted", Rule: "P7",
		Why:  "the leader acknowledges and shows what only it has stored",
		File: "node/broker/internal/dledger/commit.go",
		Old:  "end := w.at(w.confirmed).End;", New: "end := w.last().End;",
		Drills: []string{"F3"}, Scope: "dledger-leads",
	},
	Mutant{
		Name: "raft-recovers-alone", Rule: "P17",
		Why:  "a wiped member votes without having heard from the holder of what it acknowledged",
		File: guardFile,
		Old:  "known = known && w.bounded", New: "known = true",
		Edits:  []Edit{{dledgerDir + "recovery.go", "if !resumes && !formed && !noted {", "if false && !formed && !noted {"}},
		Drills: []string{"M-wiped-voter"}, Scope: "dledger-wiped-votes",
	},
	Mutant{
		Name: "raft-votes-below-floor", Rule: "P17",
		Why:  "a wiped member that has not caught up judges candidates by its own short log",
		File: guardFile,
		Old:  "(!known || candidate.Before(floor))", New: "!known && candidate.Before(floor)",
		Drills: []string{"M-wiped-voter"}, Scope: "dledger-wiped-votes",
	},
	Mutant{
		Name: "raft-backup-unnoticed", Rule: "P1",
		Why:  "a member that was restored from a backup keeps its full vote",
		File: guardFile,
		Old:  "errors.Is(err, raft.ErrUnavailable)", New: "errors.Is(err, raft.ErrUnavailable) && false",
		Drills: []string{"M-raft-catch-up"},
	},
	Mutant{
		Name: "raft-log-unmarked", Rule: "P1",
		Why:  "a DLedger store carries no mark and opens in any mode",
		File: "storage/apply.go",
		Old:  "MarkMode(r.fsys, r.o.owner())", New: "MarkMode(r.fsys, identity.Owner{})",
		Drills: []string{"F4"},
	},
)
