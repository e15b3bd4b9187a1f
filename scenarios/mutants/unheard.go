package mutants

// Sends that returned normally and were lost under the default settings. The comment of a survivor names the unit test that kills it.

const triesFile = "node/broker/internal/sendqueue/tries.go"

var _ = add(
	Mutant{
		Name: "unflagged-send-is-shed", Rule: "overload",
		Why:    "overload drops the Go client's one-way sends, which have no flag",
		File:   "node/wire/unheard.go",
		Old:    "ClientOf(&f.Head).OmitsOneWayFlag",
		New:    "ClientOf(&f.Head) == CPP",
		Drills: []string{"A24"}, Plan: "unflagged-send-is-shed",
	},
	Mutant{
		Name: "switch-drops-relayed-sends", Rule: "overload",
		Why:    "a switch drops the one-way sends that came through a proxy",
		File:   "node/broker/internal/core/forward.go",
		Old:    "relayed && !relayLetGo {",
		New:    "relayed && (true || relayLetGo) {",
		Drills: []string{"A24"}, Plan: "switch-drops-relayed-sends",
	},
	Mutant{
		Name: "master-relays-to-itself", Rule: "overload",
		Why:    "a master that is elected again lets new sends overtake those that it has kept",
		File:   "node/internal/relay/reclaim.go",
		Old:    "if r.sendBytes == 0 {",
		New:    "if r.sendBytes >= 0 {",
		Drills: []string{"A24"}, Plan: "master-relays-to-itself",
	},
	// TestARelayLearnsAtOnceThatItsFirstOneWaySendCannotBeStored
	Mutant{
		Name: "first-forwarded-send-waits", Rule: "overload",
		Why:    "a master that hands over keeps a relay's first one-way send, which the relay then gives up",
		File:   sendQueue,
		Old:    "return !f.Head.Oneway()",
		New:    "return false",
		Drills: []string{"A24"}, Survivor: true,
	},
	Mutant{
		Name: "exit-awaits-another-step", Rule: "Settle",
		Why:    "a stopped master that has passed its last one-way send on exits only at its next step",
		File:   "node/broker/internal/core/forward.go",
		Old:    "fw.relay.Settle(now, fx) // it may pass",
		New:    "defer fw.relay.Settle(now, fx) // it may pass",
		Drills: []string{"R"}, Plan: "exit-awaits-another-step",
	},
	// TestAListeningClientKeepsItsGoodputAndLeavesNoBacklog
	Mutant{
		Name: "every-try-is-stored", Rule: "overload",
		Why:    "the repeats of a Go producer make its overload last for ever",
		File:   triesFile,
		Old:    "repeat = prompt &&",
		New:    "repeat = false &&",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAJobOfEqualMessagesHasNoRepeats
	Mutant{
		Name: "equal-sends-are-repeats", Rule: "overload",
		Why:    "a job that sends one message again and again loses most of them",
		File:   triesFile,
		Old:    "if c == nil || c.recurs {",
		New:    "if c == nil {",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestEqualLinesOfAJobAreNoRepeats
	Mutant{
		Name: "chance-repeat-drops-a-send", Rule: "overload",
		Why:    "a one-way job of the C++ client loses the messages that it sends twice",
		File:   triesFile,
		Old:    "!key.unnamed || h.listens()",
		New:    "true || h.listens()",
		Drills: []string{"A24"}, Survivor: true,
	},
	Mutant{
		Name: "listeners-take-no-turns", Rule: "overload",
		Why:    "beside a one-way backlog, one busy producer locks the others out",
		File:   sendQueue,
		Old:    "for _, l := range round {",
		New:    "for _, l := range round[len(round)-1:] {",
		Drills: []string{"M-fair-turns"},
	},
	Mutant{
		Name: "pause-ends-the-copying", Rule: "overload",
		Why:    "a master hands over during a pause of its congested links, and its successor cuts a one-way job",
		File:   "node/broker/internal/sendqueue/unproven.go",
		Old:    "patience/2+4*q.proofTook",
		New:    "patience/2",
		Drills: []string{"M-congested-job"},
	},
	Mutant{
		Name: "former-master-gives-up-early", Rule: "overload",
		Why:    "a former master drops its waiting one-way sends if it needs 2.5 s to reach its successor",
		File:   "node/internal/relay/tunnel.go",
		Old:    " && !t.up && !q.isOneWaySend() {",
		New:    " && !t.up {",
		Drills: []string{"M-congested-job"},
	},
	Mutant{
		Name: "forwarded-burst-silences-a-slave", Rule: "overload",
		Why:    "a former master forwards one-way sends in bursts beyond its window, and its acknowledgements wait behind them",
		File:   "node/broker/internal/core/forward.go",
		Old:    "min(c.MarkEvery, fw.o.MinSendWindowBytes/4)",
		New:    "max(c.MarkEvery, fw.o.MinSendWindowBytes/4)",
		Drills: []string{"R"}, Plan: "forwarded-burst-silences-a-slave",
	},
	Mutant{
		Name: "promotion-drops-one-way-sends", Rule: "forwarding",
		Why:    "a master that is elected again drops the one-way sends that come before it serves",
		File:   "node/broker/internal/core/answerer.go",
		Old:    "s.oneWay && (!s.serving || s.stopping)",
		New:    "s.oneWay && (!s.elected || s.stopping)",
		Drills: []string{"M-switch-back"},
	},
	// TestWhoForwardsASend
	Mutant{
		Name: "restarted-master-refuses", Rule: "forwarding",
		Why:    "a master that has restarted as a slave drops one-way sends until its clients' next route poll",
		File:   "node/broker/internal/core/answerer.go",
		Old:    " || runningSlave && s.follows || s.oneWay && (!s.serving || s.stopping)",
		New:    "",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAClassicMasterWaitsForItsSlaveUntilThatIsSilent
	Mutant{
		Name: "classic-default-has-one-copy", Rule: "acknowledgement",
		Why:    "a classic master whose file chooses no policy acknowledges what its slave lacks",
		File:   "node/broker/internal/config/classic.go",
		Old:    "case !slices.ContainsFunc(policyKeys, chosen):",
		New:    "case false && !slices.ContainsFunc(policyKeys, chosen):",
		Drills: []string{"F1"}, Survivor: true,
	},
)

// What only sends that no simulated client makes, or more of them than a run holds, can show.
var _ = add(
	// TestLargeBacklogOfOneWaySendsLeavesRoomInTheWindow
	Mutant{
		Name: "burst-fills-a-wide-window", Rule: "overload",
		Why:    "a burst of one-way sends is stored far ahead of the slaves, and awaited sends time out behind it",
		File:   windowUse,
		Old:    " || q.lines.charged >= floodBytes",
		New:    "",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAQueuedSendIsChargedWhatItKeeps
	Mutant{
		Name: "properties-are-charged-once", Rule: "overload",
		Why:    "queued sends with large properties take a broker beyond its memory cap",
		File:   "node/broker/internal/produce/prepare.go",
		Old:    "overload.Bytes(p.copies(f))",
		New:    "0",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestEqualBatchWithoutAKeyIsNoRepeat
	Mutant{
		Name: "equal-go-batch-is-a-repeat", Rule: "overload",
		Why:    "a one-way batch of the Go client is dropped if an equal one follows its early answer",
		File:   triesFile,
		Old:    "unnamed := !slices.ContainsFunc(properties, isKey)",
		New:    "unnamed := wire.ClientOf(&f.Head).RenewsKeyInRetry",
		Drills: []string{"A24"}, Survivor: true,
	},
)
