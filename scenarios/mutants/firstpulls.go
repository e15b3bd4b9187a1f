package mutants

var firstPullDrills = []string{"M-first-pull"}

// What keeps a connection's first pull from skipping messages.
var _ = add(
	Mutant{
		Name: "restarted-group-is-trusted", Rule: "Q4",
		Why:  "after a revert of all replicas, a running consumer skips what is stored below its old offset",
		File: "node/broker/internal/consume/service.go",
		Old:  "!cs.overview.HasSeenLiveLog()", New: "false",
		Drills: firstPullDrills,
	},
	Mutant{
		Name: "own-offset-taken-for-a-seek", Rule: "Q4",
		Why:  "after a lost tail, a broadcaster or a pull consumer skips what is stored below its old offset",
		File: positionPart + "table.go",
		Old:  "e.chosen && e.withinQueue()", New: "e.withinQueue()",
		Drills: firstPullDrills,
	},
	Mutant{
		Name: "seek-undone-after-restart", Rule: "Q4",
		Why:  "a pull consumer that seeks soon after a restart of all brokers is sent back",
		File: positionPart + "ownposition.go",
		Old:  "return asked.choice == sought || ", New: "return ",
		Drills: firstPullDrills,
	},
	Mutant{
		Name: "restarted-broadcaster-repeats", Rule: "Q4",
		Why:  "a broadcaster that restarts soon after all brokers have repeats what it has read since",
		File: positionPart + "losttail.go",
		Old:  "\t\tt.tail.noteReached(p, next)\n", New: "",
		Drills: firstPullDrills,
	},
	// TestBroadcasterThatReconnectsBeforeItsFirstPullIsSentBack
	Mutant{
		Name: "reconnect-forgets-the-told-end", Rule: "Q7",
		Why:  "a broadcaster that reconnects between its request for the end and its first pull skips what it is owed",
		File: positionPart + "reconnects.go",
		Old:  "earlier == nil || earlier == b", New: "true",
		Drills: firstPullDrills, Survivor: true,
	},
	Mutant{
		Name: "vip-channel-begins-at-the-end", Rule: "Q7",
		Why:  "a pull consumer with vipChannelEnabled skips what was sent between two runs",
		File: positionPart + "pull.go",
		Old:  "\tt.adoptSideChoice(p)\n", New: "",
		Drills: firstPullDrills, Scope: "position-pull-vip",
	},
	Mutant{
		Name: "application-is-told-no-offset", Rule: "Q7",
		Why:  "an application that asks for its offset and for the end by itself skips what was sent between two runs",
		File: positionPart + "query.go",
		Old:  "c.mayBeApplication() && t.hasPulledStart(k)", New: "false",
		Drills: firstPullDrills,
	},
	Mutant{
		Name: "application-is-dated-by-a-quiet-queue", Rule: "Q7",
		Why:  "a new application that begins at the end gets the old messages of a second broker group",
		File: positionPart + "pull.go",
		Old:  "\t\tt.notePullTime(keyOf(k))\n", New: "",
		Plan: "application-begins-at-two-groups",
	},
	Mutant{
		Name: "application-takes-over-no-start", Rule: "Q7",
		Why:  "an application that has read only one broker group skips what another has stored since",
		File: positionPart + "starts.go",
		Old:  "c.Broadcasts || t.isFixed(key)", New: "c.Broadcasts || c.isApplication() || t.isFixed(key)",
		Plan: "application-joins-a-second-group",
	},
	// TestAnApplicationIsSentBackOnlyOnce
	Mutant{
		Name: "application-is-sent-back-for-ever", Rule: "Q7",
		Why:  "an application that heeds no move gets no message",
		File: positionPart + "pull.go",
		Old:  "v.Action == Rewind && c.isApplication() {", New: "false {",
		Drills: firstPullDrills, Survivor: true,
	},
	Mutant{
		Name: "newcomer-gets-the-old-filter", Rule: "Q10",
		Why:  "a Go consumer whose first pull overtakes its heartbeat is served with the filter that it replaces",
		File: positionPart + "newcomers.go",
		Old:  "return a.GoClient && ", New: "return false && ",
		Drills: firstPullDrills,
	},
)
