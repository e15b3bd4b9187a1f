package mutants

// Promises that only a check at the instant of the promise finds broken soon.
var _ = add(
	Mutant{
		Name: "lease-counts-from-receipt", Rule: "P12",
		Why:  "a grant arrives late and the master is then cut off: two writers",
		File: "node/broker/internal/authority/lease.go", Old: "now.Add(left))", New: "now.Add(remaining(g, 0)))",
		Drills: []string{"scenarios/mutants/drills/lease-counts-from-receipt.yaml", "R"}, Scope: "lease-late-grants",
	},
	Mutant{
		Name: "new-leader-forgets-old-lease", Rule: "P12",
		Why:  "the master is cut off as the leading controller dies: two writers",
		File: "node/controller/internal/election/lease.go",
		Old:  "\n\tend := max(el.lead.since.Add(el.o.LeaseDuration), w.until)", New: "\n\tend := w.until",
		Drills: []string{"scenarios/mutants/drills/new-leader-forgets-old-lease.yaml", "R"}, Scope: "two-of-three",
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
		Drills: []string{"scenarios/mutants/drills/recall-acked-before-replicated.yaml", "R"},
	},
	Mutant{
		Name: "raft-vote-not-awaited", Rule: "Raft",
		Why:    "a DLedger member that restarts votes twice in a term",
		File:   "node/broker/internal/dledger/ready.go",
		Old:    " && !m.store.Saving(commitlog.SaveVote)",
		New:    "",
		Drills: []string{"R"}, Seeds: 300, Scope: "dledger-votes",
	},
	Mutant{
		Name: "controller-answers-before-sync", Rule: "Raft",
		Why:    "a power loss takes back an entry that was counted for a commit",
		File:   "node/controller/internal/consensus/storelane.go",
		Old:    "\trf.issue(r, m)\n",
		New:    "\trf.issue(r, m)\n\trf.respond(slices.DeleteFunc(slices.Clone(m.GetResponses()), func(x *pb.Message) bool { return x.GetTo() == rf.Local.RaftID }))\n",
		Drills: []string{"R"}, Seeds: 300,
	},
	Mutant{
		Name: "lock-taken-from-its-owner", Rule: "queue locks",
		Why:    "two ordered consumers read one queue",
		File:   "node/broker/internal/queuelock/table.go",
		Old:    "held.client != client && held.until > now.Mono",
		New:    "held.client != client && held.until > now.Mono && l.count > 1",
		Drills: []string{"R"}, Seeds: 300,
	},
	Mutant{
		Name: "sends-pass-the-queue", Rule: "send order",
		Why:    "a send overtakes those of its connection that wait for the disk",
		File:   "node/broker/internal/sendqueue/queue.go",
		Old:    "q.lines.Len() == 0 && !q.mustWait(&x, f, x.waitsAs.mayBeAwaited())",
		New:    "!q.mustWait(&x, f, x.waitsAs.mayBeAwaited()) || q.lines.count%4 == 3",
		Drills: []string{"R"}, Seeds: 300,
	},
	Mutant{
		Name: "pull-wake-up-lost", Rule: "long polling",
		Why:    "a consumer gets a message only when its pull times out",
		File:   "node/broker/internal/consume/longpoll.go",
		Old:    "\tif wakes {",
		New:    "\tif wakes && que.Next()%16 != 0 {",
		Drills: []string{"R"}, Seeds: 300,
	},
)
