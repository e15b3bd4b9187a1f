package mutants

// The catch-up of a DLedger member on a thin link.
var _ = add(
	Mutant{
		Name: "burst-is-one-entry", Rule: "catch-up",
		Why:  "a burst becomes one entry, whose followers hear nothing for seconds and elect a leader that cuts it",
		File: dledgerDir + "leader.go",
		Old:  "if m.role.Master() && m.entryFull() {", New: "if false {",
		Drills: []string{"A24"}, Plan: "burst-is-one-entry",
	},
	Mutant{
		Name: "raft-chunks-ignore-link", Rule: "catch-up",
		Why:  "chunks have the largest size on any link, and heartbeats wait behind them",
		File: dledgerDir + "catchup.go",
		Old:  "p.chunks.resize(r.o, r.env.Now.Mono, off)", New: "p.chunks.limit = largestChunk(r.o)",
		Drills: []string{"M-raft-thin-link"},
	},
	Mutant{
		Name: "raft-chunks-count-round-trip", Rule: "catch-up",
		Why:  "the round trip counts as transfer time, so chunks leave a long link half idle",
		File: dledgerDir + "chunksize.go",
		Old:  "c.roundTrip + o.DLegerElectionTimeout/2", New: "o.DLegerElectionTimeout / 2",
		Drills: []string{"M-raft-thin-link"},
	},
	Mutant{
		Name: "raft-pushes-backlog", Rule: "catch-up",
		Why:  "the leader pushes all that a returning member lacks at once",
		File: dledgerDir + "catchup.go",
		Old:  "return farBehind && ", New: "return false && farBehind && ",
		Drills: []string{"M-raft-thin-link"},
	},
	Mutant{
		Name: "raft-pushes-beside-chunks", Rule: "catch-up",
		Why:  "appends fill the link of a member that still fetches",
		File: dledgerDir + "catchup.go",
		Old:  "(p.chunks.last.more || last.End <= p.sentEnd)", New: "last.End <= p.sentEnd",
		Drills: []string{"M-raft-thin-link"},
	},
	Mutant{
		Name: "raft-repeats-probes", Rule: "catch-up",
		Why:  "each heartbeat that waited behind a chunk makes the leader send the same entries again",
		File: dledgerDir + "leader.go",
		Old:  "count > 0 && r.paced(p)", New: "false",
		Drills: []string{"M-raft-thin-link"},
	},
	Mutant{
		Name: "raft-drops-late-chunk", Rule: "catch-up",
		Why:  "a follower drops a chunk that has outlasted its election time-out",
		File: dledgerDir + "receive.go",
		Old:  "return m.receiveLateChunk(p, e)", New: "return nil",
		Drills: []string{"M-raft-thin-link"},
	},
	Mutant{
		Name: "outdated-chunk-answers-nothing", Rule: "catch-up",
		Why:  "a returning member stops catching up for two election time-outs, because an append has overtaken its fetch",
		File: dledgerDir + "catchup.go",
		Old:  "if e.offset == f.fetch.asked {", New: "if false {",
		Plan: "append-overtakes-a-chunk",
	},
)
