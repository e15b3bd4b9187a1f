package mutants

const peerStartsPart = "node/broker/internal/peerstarts/"

var startDrills = []string{"M-starts"}

// What gives a consumer group one start, and lets a consumer choose its own position.
var _ = add(
	Mutant{
		Name: "pull-consumer-is-told-the-start", Rule: "Q7",
		Why:  "a lite pull group that has run once ignores CONSUME_FROM_FIRST_OFFSET",
		File: positionPart + "query.go",
		Old:  "if c.Pushes || ", New: "if true || ",
		Drills: startDrills,
	},
	Mutant{
		Name: "pull-consumer-stays-at-the-end", Rule: "Q7",
		Why:  "a lite pull group skips what was sent between two runs",
		File: positionPart + "table.go",
		Old:  "passedStart := e.tookEnd &&", New: "passedStart := false &&",
		Drills: firstPullDrills, Scope: "position-pull-vip",
	},
	// TestPullConsumerKeepsItsOwnPosition
	Mutant{
		Name: "pull-consumer-is-told-the-true-end", Rule: "Q7",
		Why:  "a lite pull group skips what was sent between two runs, if it reconnects before its first pull",
		File: positionPart + "ownposition.go",
		Old:  "if asked.nextEnd.known {", New: "if false {",
		Drills: startDrills, Survivor: true, Scope: "position-pull-reconnects",
	},
	// TestPullConsumerKeepsItsOwnPosition
	Mutant{
		Name: "seek-to-the-end-is-undone", Rule: "Q7",
		Why:  "a lite pull consumer that seeks to the end gets all messages since its group's start",
		File: positionPart + "ownposition.go",
		Old:  "\tcase sought:\n\t\treturn false\n", New: "",
		Drills: startDrills, Survivor: true,
	},
	Mutant{
		Name: "start-ignores-other-broker-groups", Rule: "Q7",
		Why:  "a group skips what a broker group has stored before the group first reaches it",
		File: positionPart + "starts.go",
		Old:  "earlier *metadata.Start) {\n\tstart := s.Start\n", New: "earlier *metadata.Start) {\n\tearlier = nil; start := s.Start\n",
		Drills: startDrills, Scope: "position-elsewhere",
	},
	Mutant{
		Name: "start-lies-at-the-end-of-the-log", Rule: "Q7",
		Why:  "a start that is stored as a log offset passes over what was sent before the group reached this broker group",
		File: positionPart + "starts.go",
		Old:  "start.Log = min(start.Log, earlier.Log)", New: "start.Log = max(start.Log, earlier.Log)",
		Drills: startDrills,
	},
	Mutant{
		Name: "old-start-is-located-too-high", Rule: "Q7",
		Why:  "a master that finds a start on the disk passes over the first message since",
		File: "node/broker/internal/metadata/locate.go",
		Old:  "append(search.offsets, res.Offset)", New: "append(search.offsets, min(res.Offset+1, md.log.QueueEnd(k.Topic, queue.Queue)))",
		Drills: startDrills,
	},
	Mutant{
		Name: "silent-master-has-no-start", Rule: "Q7",
		Why:  "a group that has just started at a silent master skips messages at the others",
		File: peerStartsPart + "find.go",
		Old:  "answers.Silent = silent", New: "answers.Silent = false",
		Drills: startDrills,
	},
	Mutant{
		Name: "gained-topic-waits-for-its-groups", Rule: "Q7",
		Why:  "a group that returns after its topic was extended skips messages if its first broker group is down",
		File: peerStartsPart + "gained.go",
		Old:  "if found.Elsewhere {", New: "if false {",
		Drills: startDrills,
	},
	Mutant{
		Name: "late-broadcaster-stays-at-the-end", Rule: "Q7",
		Why:  "a running broadcaster skips what a broker group has stored before it first reaches it",
		File: positionPart + "broadcasters.go",
		Old:  "if first != nil && start < first.offset {", New: "if false {",
		Drills: startDrills,
	},
	Mutant{
		Name: "resumed-broadcaster-passes-for-new", Rule: "Q7",
		Why:  "a broadcaster that was stopped while its topic was extended skips what the new queues have stored",
		File: positionPart + "broadcasters.go",
		Old:  "if first.resumed {", New: "if false {",
		Drills: startDrills,
	},
	// TestDeletedGroupTakesNoOldStartOver
	Mutant{
		Name: "deleted-group-gets-its-start-back", Rule: "Q7",
		Why:  "a running group that is deleted in one broker group after the other repeats all since its first start",
		File: peerStartsPart + "find.go",
		Old:  "deleted := sv.deleted[k.Group]", New: "deleted := int64(0)",
		Drills: startDrills, Survivor: true,
	},
)
