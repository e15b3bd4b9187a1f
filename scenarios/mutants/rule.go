package mutants

// The clauses of the election rule.

var _ = add(
	Mutant{
		Name: "restarted-wins-early", Rule: "P22",
		Why:  "a restarted member replaces a master that still counts the acknowledgement of its earlier incarnation",
		File: ruleDir + "rule.go",
		Old:  " || !w.Voter || ", New: " || ",
		Edits:  []Edit{{ruleDir + "tally.go", "first(a.voter, b.voter), ", ""}, {ruleDir + "tally.go", "first(proven(a), proven(b)), ", "first(proven(a), proven(a)), "}},
		Drills: []string{"P-stale-vote"}, Scope: "all-in-sync",
	},
	Mutant{
		Name: "wiped-beside-a-lease", Rule: "P17",
		Why:  "controllers that lost their disks elect while the master's lease lasts",
		File: electionDir + "lease.go",
		Old:  "!rec.Elected() && rec.Highest > 0", New: "!rec.Elected() && el.state.Recovered && rec.Highest > 0",
		Drills: []string{"P-amnesia-live-master"}, Scope: "wiped-controllers",
	},
	Mutant{
		Name: "outsider-ignored", Rule: "P25",
		Why:  "a restarted member wins although a running replica outside the set has a longer log, which is then truncated",
		File: ruleDir + "rule.go",
		Old:  "return r.member || t.hasGroupLog(r)", New: "return r.member",
		Drills: []string{"M-longer-outside"}, Scope: "pair-with-an-outsider",
	},
	Mutant{
		Name: "holder-not-awaited", Rule: "P25",
		Why:  "a shorter log wins while the replica with the only copy is stopping, or waits for a repair",
		File: ruleDir + "tally.go",
		Old:  "return !p.Covers(r.Position) && !stands(r)", New: "return false && !stands(r)",
		Drills: []string{"M-holder-away"}, Scope: "master-alone-hands-over",
	},
	Mutant{
		Name: "one-wait-for-all", Rule: "P25",
		Why:  "the long absence of one member uses up the wait for another, which holds what the first has lost",
		File: electionDir + "witnesses.go",
		Old:  "since, known := w.witnesses.since[id]", New: "since, known := w.witnesses.latest, w.witnesses.latest > 0",
		Drills: []string{"M-second-absence"},
	},
	Mutant{
		Name: "repair-not-announced", Rule: "P25",
		Why:  "the controllers do not know of a longer log whose recovery waits for a repair",
		File: "node/broker/internal/repair/announce.go",
		Old:  "if !a.atHole() || ", New: "if true || ",
		Drills: []string{"M-holder-away"},
	},
)
