package mutants

var _ = add(Mutant{
	Name: "key-index-survives-truncation", Rule: "key index",
	Why:  "the index is kept when the log is truncated: it lacks the messages that take the place of the cut ones",
	File: "storage/internal/keyindex/keyindex.go",
	Old:  "if !x.loaded || cuts != x.cuts {", New: "if x.cuts = cuts; !x.loaded {",
	Drills: []string{"R"}, Seeds: 300,
}, Mutant{
	Name: "key-query-above-confirm", Rule: "key index",
	Why:  "a query returns a message that a failover may take back",
	File: "storage/internal/keyindex/keylookup.go",
	Old:  "case r.End() > s.confirm:", New: "case false:",
	Drills: []string{"R"}, Seeds: 300,
}, Mutant{
	Name: "key-query-skips-tail", Rule: "key index",
	Why:  "a query ignores what is not indexed yet, and denies a stored message",
	File: "storage/internal/keyindex/keylookup.go",
	Old:  "s.scan(r.to, above)", New: "s.scan(above, above)",
	Drills: []string{"R"}, Seeds: 300,
}, Mutant{
	Name: "key-query-denies-unconfirmed", Rule: "key index",
	Why:  "a message that waits for its replicas is said not to exist, so its producer sends it again",
	File: "node/broker/internal/keyquery/query.go",
	Old:  "case r.Key.Unconfirmed && len(r.Bytes) == 0:", New: "case false:",
	Drills: []string{"R"}, Seeds: 300,
}, Mutant{
	Name: "key-query-denied-by-slave", Rule: "key index",
	Why:  "a slave, which may lag, says that a message does not exist",
	File: "node/broker/internal/keyquery/query.go",
	Old:  "case !led && len(r.Bytes) == 0:", New: "case !led && false:",
	Drills: []string{"R"}, Seeds: 300,
}, Mutant{
	Name: "scrub-ignores-tag-hash", Rule: "scrub",
	Why:  "a flipped tag hash stays, and hides its message from filtering consumers",
	File: "storage/internal/consumequeue/queuecheck.go",
	Old:  "if e.Topic == ScheduleTopic {", New: "if true {",
	Drills: []string{"D7"},
}, Mutant{
	Name: "scrub-keeps-damage-quiet", Rule: "scrub",
	Why:  "a master with a damaged log stays until a consumer needs the record",
	File: "node/broker/internal/commitlog/scrub.go",
	Old:  "cl.store.NoteDamage(&r)", New: "_ = r",
	Drills: []string{"D7"},
})
