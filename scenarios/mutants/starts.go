package mutants

const peerStartsPart = "node/broker/internal/peerstarts/"

var startDrills = []string{"M-starts"}

// What gives a consumer group one start, and lets a consumer choose its own position.
var _ = add(
	Mutant{
		Name: "pull-consumer-is-told-the-start", Rule: "Q7",
		Why:  "a lite pull group that has run once ignores CONSUME_FROM_FIRST_OFFSET",
		File: positionPart + "query.go",
		Old:  "if c.Pushes {", New: "if true {",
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
		Old:  "start = min(start, earlier[id])", New: "start = max(start, earlier[id])",
		Drills: startDrills, Scope: "position-elsewhere",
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
		Old:  "max(answers.Since(asked), sv.deleted[k.Group])", New: "answers.Since(asked)",
		Drills: startDrills, Survivor: true,
	},
)
