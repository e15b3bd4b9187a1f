package mutants

var _ = add(
	Mutant{
		Name: "damaged-small-file-stays", Rule: "R10",
		Why:  "One flipped bit in a file that the store can do without keeps the broker down.",
		File: "storage/smallfiles.go",
		Old:  "		if damage == nil {", New: "		if damage == nil || r.found.Earlier.Origin == verdict.Ours {",
		Drills: []string{"D9"}, Seeds: 50,
	},
	Mutant{
		Name: "lost-log-end-unnoticed", Rule: "R11",
		Why:  "A lone broker whose last segment is zeroed hides its messages, and gives their offsets out again.",
		File: "storage/internal/verdict/end.go",
		Old:  "s.asksReplicas() && s.scan.End < s.scan.Durable", New: "s.asksReplicas() && s.scan.End < 0",
		Drills: []string{"D9"}, Seeds: 500,
	},
	// TestKnownPairs
	Mutant{
		Name: "repaired-log-keeps-its-seal", Rule: "P5b",
		Why:  "After a clean stop and a repair, another segment's bytes stay behind the end of the log.",
		File: "storage/recovery.go",
		Old:  "r.run.Sealed && !r.found.Earlier.WrongBytes", New: "r.run.Sealed",
		Drills: []string{"D9"}, Survivor: true,
	},
	Mutant{
		Name: "classic-master-asks-nobody", Rule: "R12",
		Why:  "A wiped or rolled-back classic master leads, and the slaves with the only copies exit.",
		File: repairPart + "start.go",
		Old:  "	if !st.leadsUnelected() || !mayLead ||", New: "	if r.End >= 0 || !mayLead ||",
		Drills: []string{"D9"}, Seeds: 500,
	},
	Mutant{
		Name: "bad-last-page-is-cut", Rule: "R13",
		Why:  "A master cuts confirmed records in an unreadable page, of which a rolled-back slave has only the first.",
		File: repairPart + "holes.go",
		Old:  "return stopped.Hole.Doubtful && stopped.End", New: "return stopped.End",
		Edits: []Edit{{recoveryPart + "hole.go", "e.said(Lacks, MasterLacks, Newer)", "e.said(Lacks, MasterLacks, Newer, Unwritable)"},
			{recoveryPart + "hole.go", "e.said(Newer) > 0", "e.said(Newer, Unwritable) > 0"}},
		Drills: []string{"D9"}, Seeds: 500,
	},
	Mutant{
		Name: "raft-log-lacks-trailers", Rule: "R11",
		Why:  "A DLedger member starts with a log in which skipped segments have taken the trailers of some entries.",
		File: "storage/internal/sysrecord/raftentry.go",
		Old:  "if e.Index != prev.Index+1 {", New: "if e.Index <= prev.Index {",
		Drills: []string{"D9"}, Seeds: 500,
	},
	Mutant{
		Name: "queue-expires-out-of-order", Rule: "R6",
		Why:  "One wrong entry that points in front of the log makes the rest of its queue pass for expired.",
		File: "storage/apply.go",
		Old:  "!q.ExpiredInOrder(want.Min)", New: "false",
		Drills: []string{"D9"}, Seeds: 500,
	},
	Mutant{
		Name: "queue-begins-in-a-gap", Rule: "R6",
		Why:  "A queue with damaged first entries begins at a record of the missing segments, and consumers pass it by.",
		File: "storage/extent.go",
		Old:  "return !r.proves(q, lo, u)", New: "return !r.proves(q, lo, u) && lo < 0",
		Drills: []string{"D9"}, Seeds: 500,
	},
	Mutant{
		Name: "unlisted-queue-begins-in-a-gap", Rule: "R6",
		Why:  "A broker cannot start if it has lost its first segment, its list of queues, and the first entry of its epochs' queue.",
		File: "storage/apply.go",
		Old:  "if r.beginsInGap(q) {", New: "if r.listed && r.beginsInGap(q) {",
		Drills: []string{"R"}, Seeds: 1000, Plan: "gap-without-a-list-of-queues",
	},
	Mutant{
		Name: "misplaced-entry-ends-a-queue", Rule: "R6",
		Why:  "A short queue ends with a misplaced entry of a damaged record, and its rebuild passes over the missing messages.",
		File: "storage/apply.go",
		Old:  "r.misplaced(q, lo, hi-1)", New: "false",
		Drills: []string{"D9"}, Seeds: 500,
	},
)
