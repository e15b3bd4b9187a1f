package mutants

var _ = add(Mutant{
	Name: "no-read-barrier", Rule: "linearizable reads",
	Why:  "a controller answers reads without asking a quorum whether it still leads: a deposed leader returns an old record",
	File: "node/controller/reads.go",
	Old:  "c.rn.ReadIndex(binary.BigEndian.AppendUint64(nil, c.roundSeq))", New: "c.rounds[0].index = max(c.applied, 1)",
	Drills: []string{"R"}, Seeds: 500,
})
