package mutants

var _ = add(
	Mutant{
		Name: "priority-before-log", Rule: "P21",
		Why:    "brokerElectionPriority beats a longer log",
		File:   "node/controller/elect.go",
		Old:    "cmp.Compare(y.lastEpoch, x.lastEpoch), cmp.Compare(y.end, x.end),",
		New:    "cmp.Compare(x.priority, y.priority), cmp.Compare(y.lastEpoch, x.lastEpoch), cmp.Compare(y.end, x.end),",
		Drills: []string{"B15"},
	},
	Mutant{
		Name: "raft-damaged-campaigns", Rule: "P5",
		Why:  "a member that cannot read its log competes with healthy ones for the leadership",
		File: "node/broker/internal/dledger/ready.go",
		Old:  " || m.yields()", New: "",
		Drills: []string{"A11"}, Seeds: 200,
	},
)
