package mutants

// Bugs that need a second fault in a narrow window before they do harm. The searches of one broker find them.
var _ = add(
	Mutant{
		Name: "grant-confirms-at-arrival", Rule: "P22",
		Why:  "a delayed grant counts as a fresh confirmation, so a replaced master renews a queue lock",
		File: authorityDir + "lease.go",
		Old:  "max(l.confirmed, sent)", New: "max(l.confirmed, now)",
		Drills: []string{"R"}, Survivor: true, Scope: "lease-lock",
	},
	Mutant{
		Name: "doubted-grant-confirms", Rule: "P28",
		Why:  "controllers that have lost an election confirm the old master, which renews a queue lock",
		File: authorityDir + "lease.go",
		Old:  "if !g.Doubted {", New: "if true {",
		Drills: []string{"R"}, Plan: "old-master-renews-a-lock-under-a-doubt", Scope: "lease-lock",
	},
	Mutant{
		Name: "fenced-master-prolongs", Rule: "P27",
		Why:  "a master that has reported a fence still prolongs its lease by its slaves' confirmations",
		File: authorityDir + "confirmation.go",
		Old:  " || au.link.Withholds()", New: "",
		Drills: []string{"R"}, Survivor: true, Scope: "lease-fence",
	},
	Mutant{
		Name: "lone-master-keeps-prolonged-lease", Rule: "P27",
		Why:  "a master whose set has shrunk to itself writes under a prolonged lease, for which no election waits",
		File: "node/broker/internal/replication/alter.go",
		Old:  "qm.authority.EndProlongation()", New: "",
		Drills: []string{"R"}, Survivor: true, Scope: "lease-master-left-alone",
	},
)
