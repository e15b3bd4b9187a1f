package mutants

// The committed policy and floor, and the elections that rely on them.

var _ = add(
	Mutant{
		Name: "p21-read-quorum", Rule: "P21",
		Why:  "under a count policy the best member that is heard wins, although an absent one holds acknowledged messages",
		File: ruleDir + "tally.go",
		Old:  "len(covered) >= t.rec.ReadQuorum()", New: "len(covered) >= 1",
		Drills: []string{"M-paused-holder"}, Scope: "two-of-three",
	},
	Mutant{
		Name: "p21-keep-copies", Rule: "P21",
		Why:  "a shrink drops the only slave that holds acknowledged messages, and the laggard becomes a read quorum",
		File: syncsetDir + "propose.go",
		Old:  "copies >= min(int(policy), len(set))", New: "copies >= 1",
		Drills: []string{"M-dropped-holder"}, Scope: "two-of-three",
	},
	Mutant{
		Name: "p21-no-roll-call", Rule: "P21",
		Why:  "a store joins beside the lost one that it replaces, and the next election waits for that one",
		File: syncsetDir + "propose.go",
		Old:  "s.applyRollCall(&p, st)", New: "",
		Drills: []string{"R"}, Seeds: 1000, Plan: "set-names-a-replaced-store",
	},
	Mutant{
		Name: "floor-never-proposed", Rule: "P6",
		Why:  "a changed floor is committed only with a changed set, which a broker that is alone never proposes",
		File: "node/broker/internal/replication/alter.go",
		Old:  " && !qm.policyOutdated()", New: "",
		Drills: []string{"M-changed-floor"},
	},
)
