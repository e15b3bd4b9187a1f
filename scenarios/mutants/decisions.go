package mutants

// Wrong decisions that do harm only together with a second fault. An invariant sees each where it is made.
var _ = add(
	Mutant{
		Name: "release-names-one-offset", Rule: "M1",
		Why:  "two timers are released together, and a successor that has only the first copy does not restore the second",
		File: "node/broker/internal/metadata/pending.go", Old: "\t\t\tahead[to]++\n", New: "",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "loaded-marks-survive-cut", Rule: "M12",
		Why:  "a deduplication mark outlives its record, and a resend is answered with a place that no log has",
		File: "node/broker/internal/dedup/index.go", Old: "x.loaded, x.load = table{}, load{end: at,", New: "x.load = load{end: at,",
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "intact-before-floor-is-durable", Rule: "V4",
		Why:  "a wiped DLedger member votes again before its fetched log is synced",
		File: "node/broker/internal/dledger/recovery.go", Old: "if e.End <= m.log.Durable() {", New: "if e.End <= m.log.End() {",
		Drills: []string{"R"}, Seeds: 1000, Scope: "dledger-wiped",
	},
	Mutant{
		Name: "cut-before-claim", Rule: "P1",
		Why:  "recovery cuts a record, and loses power before it has noted the loss",
		File: "storage/apply.go", Old: "	if err := r.saveClaim(); err != nil {\n		return err\n	}\n	if err := r.takeOver()", New: "	if err := r.takeOver()",
		Edits:  []Edit{{"storage/apply.go", "	return r.seal(s)", "	return errors.Join(r.saveClaim(), r.seal(s))"}},
		Drills: []string{"R"}, Seeds: 1000,
	},
	Mutant{
		Name: "any-queue-confirms-answer", Rule: "pop",
		Why:  "a receive for one queue counts as proof that the answer for another has arrived, whose messages are then renewed for hours",
		File: "node/broker/internal/pop/doubt.go", Old: "u.topic == topic && u.queue == p.named", New: "u.topic == topic",
		Drills: []string{"R"}, Seeds: 1000,
	},
)
