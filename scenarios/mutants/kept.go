package mutants

// Promises that only a check at the instant of the promise finds broken soon.
var _ = add(
	Mutant{
		Name: "lease-counts-from-receipt", Rule: "P12",
		Why:  "a grant arrives late and the master is then cut off: two writers",
		File: "node/broker/internal/authority/lease.go", Old: "now.Add(left))", New: "now.Add(remaining(g, 0)))",
		Drills: []string{"scenarios/mutants/drills/lease-counts-from-receipt.yaml"},
	},
	Mutant{
		Name: "new-leader-forgets-old-lease", Rule: "P12",
		Why:  "the master is cut off as the leading controller dies: two writers",
		File: "node/controller/internal/election/lease.go", Old: "max(el.lead.since.Add(el.o.LeaseDuration), w.until)", New: "w.until",
		Drills: []string{"scenarios/mutants/drills/new-leader-forgets-old-lease.yaml"},
	},
	Mutant{
		Name: "snapshot-forgets-unelectable", Rule: "P1",
		Why:  "a controller that starts from a snapshot elects a store that lost data",
		File: "node/controller/internal/state/snapshot.go", Old: "w.Bool(m.Electable)", New: "w.Bool(m.Registered)",
		Drills: []string{"R"},
	},
	Mutant{
		Name: "recall-acked-before-replicated", Rule: "pending messages",
		Why:  "a recall succeeds, the master dies, and the timer fires",
		File: "node/broker/internal/timer/recall.go", Old: "why *replog.Refusal) {\n", New: "why *replog.Refusal) {\n\t\tend := t.log.End()\n",
		Edits:  []Edit{{"node/broker/internal/timer/recall.go", "End: t.log.End(),", "End: end,"}},
		Drills: []string{"scenarios/mutants/drills/recall-acked-before-replicated.yaml"},
	},
)
