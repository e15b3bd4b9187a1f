package mutants

// Bugs that need a second fault in a narrow window before they do harm. The searches of one broker find them.
var _ = add(
	Mutant{
		Name: "grant-confirms-at-arrival", Rule: "P22",
		Why:  "a delayed grant counts as a fresh confirmation, so a replaced master renews a queue lock",
		File: authorityDir + "lease.go",
		Old:  "max(l.granted, sent)", New: "max(l.granted, now)",
		Drills: []string{"R"}, Survivor: true, Scope: "lease-lock",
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
