package mutants

var _ = add(Mutant{
	Name: "sampling-slave-counts-as-detached", Rule: "P26",
	Why:  "a master with a slow disk stays for ever, because a slave waits for records from that disk",
	File: "node/broker/internal/replication/silence.go",
	Old:  "if sl.up.phase == upSampling {", New: "if false {",
	Drills: []string{"R"}, Plan: "slow-master-and-outrun-slave",
})
