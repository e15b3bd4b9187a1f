package mutants

// Bugs that leave wrong state behind, which only a later fault turns into harm.
var _ = add(
	Mutant{
		Name: "second-election-forgets-retained", Rule: "P6",
		Why:  "a master is elected twice before a slave joins, and dies for good: the others hold everything, and cannot win",
		File: "node/controller/internal/ballot/elect.go", Old: "others := rec.History().Without(", New: "others := rec.Set.Without(",
		Drills: []string{"R"}, Seeds: 300,
	},
	Mutant{
		Name: "matched-survives-the-term", Rule: "Raft",
		Why:  "a DLedger follower keeps its match index across terms, and never catches up behind a stale tail",
		File: "node/broker/internal/dledger/follower.go", Old: "f.matched, f.fetch = commit, fetch{}", New: "f.matched, f.fetch = max(f.matched, commit), fetch{}",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "refusal-clears-the-repeat-flag", Rule: "deduplication",
		Why:  "a proxy's resend loses its mark after a refusal, and a restarted master stores it twice",
		File: "node/internal/relay/request.go", Old: "came.Repeated || q.unknown", New: "came.Repeated || q.broke",
		Drills: []string{"R"}, Seeds: 1000,
	},
)
