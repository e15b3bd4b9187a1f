package mutants

var _ = add(
	Mutant{
		Name: "id-not-recalled", Rule: "P1",
		Why:  "a store that lost brokerIdentity takes a new id, and the controllers wait for the old one for ever",
		File: "node/broker/internal/authority/recall.go",
		Old:  "return stepRecallID", New: "return stepNextID",
		Drills: []string{"M-lost-identity"},
	},
	Mutant{
		Name: "inherited-id-not-recalled", Rule: "P1",
		Why:  "a rebuilt broker that loses brokerIdentity exits at its own address",
		File: "node/broker/internal/authority/recall.go",
		Old:  "g.recalled && h.AtAddress.Has(g.applied):", New: "g.recalled && h.AtAddress.Has(0):",
		Drills: []string{"R"}, Seeds: 1000, Plan: "rebuilt-store-loses-its-identity",
	},
)
