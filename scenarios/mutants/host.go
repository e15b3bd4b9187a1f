package mutants

// Bugs that show only with what a real host does: zeros ahead of the log, and certificates.

var _ = add(
	Mutant{
		Name: "zeros-over-the-last-write", Rule: "prefill",
		Why:  "the zeros ahead of the log begin inside the records that were just written",
		File: "storage/internal/commitlog/prefill.go",
		Old:  "f.Prefill(end-seg.base,", New: "f.Prefill(max(from-seg.base, 0),",
		Drills: []string{"R"},
	},
	Mutant{
		Name: "controller-trusts-no-certificate", Rule: "certificates",
		Why:  "a controller takes brokers for clients, and refuses to register them",
		File: "node/controller/internal/env/env.go",
		Old:  "en.Guard.Open(id, far.Addr, far.Trust)", New: "en.Guard.Open(id, far.Addr, 0)",
		Drills: []string{"R"},
	},
)
