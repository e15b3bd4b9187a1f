package mutants

var _ = add(Mutant{
	Name: "id-not-recalled", Rule: "P1",
	Why:  "a store that lost brokerIdentity takes a new id, and the controllers wait for the old one for ever",
	File: "node/broker/internal/authority/recall.go",
	Old:  "return stepRecallID", New: "return stepNextID",
	Drills: []string{"M-lost-identity"},
})
