package mutants

const connectedFile = "node/broker/internal/replication/connected.go"

// Bugs of the refusal of sends while too few members are connected.
var _ = add(
	Mutant{
		Name: "sends-stored-without-slaves", Rule: "P6",
		Why:  "With all slaves dead, sends time out for 15 s, which stock clients report as a success.",
		File: connectedFile,
		Old:  "return since != 0 && ", New: "return false && ",
		Drills: []string{"M-dead-slaves"},
	},
	Mutant{
		Name: "reconnect-costs-refusals", Rule: "P6",
		Why:  "A reset connection makes sends fail although the slave is back at once.",
		File: connectedFile,
		Old:  "since.Add(reconnectGrace)", New: "since.Add(reconnectGrace/100)",
		Drills: []string{"M-dead-slaves"},
	},
)
