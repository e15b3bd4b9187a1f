package mutants

// One-way sends, which are slowed and never refused. The comment of a survivor names the unit test that kills it.

const relayOneWay = "node/internal/relay/oneway.go"

var _ = add(
	// TestAFloodIsSlowedAndStoredInOrder
	Mutant{
		Name: "one-way-send-is-shed", Rule: "overload",
		Why:    "a message is dropped, and its client cannot know",
		File:   sendQueue,
		Old:    "x.waitsAs = t.kind",
		New:    "x.waitsAs = Awaited",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAFloodIsSlowedAndStoredInOrder
	Mutant{
		Name: "flood-is-not-slowed", Rule: "overload",
		Why:    "a flood fills the log, and nothing is acknowledged",
		File:   sendQueue,
		Old:    "if x.waitsAs.mayBeUnheard() && q.floods(l) {",
		New:    "if false {",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAFloodLocksNoSmallProducerOut
	Mutant{
		Name: "flood-fills-the-window", Rule: "overload",
		Why:    "a small producer times out beside a flood",
		File:   windowUse,
		Old:    "if q.flooded && !awaited {",
		New:    "if false {",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAOneWaySendThatDoesNotFitIsStored
	Mutant{
		Name: "stuck-disk-drops-a-one-way-send", Rule: "overload",
		Why:    "a one-way send that does not fit the queue is refused",
		File:   sendStorage,
		Old:    "store != nil && p.ticket.MayBeUnheard() && store.Throttle.SparesWaiting()",
		New:    "store != nil && false",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAConnectionIsReadAgainWhileTheGroupStandsStill
	Mutant{
		Name: "standstill-mutes-for-ever", Rule: "overload",
		Why:    "a slowed client's consumer starves while its group cannot write",
		File:   sendQueue,
		Old:    ">= standstill*q.limits().Patience {",
		New:    ">= standstill*time.Hour {",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestACleanStopStoresWhatWaitsAndWhatTheSocketHolds
	Mutant{
		Name: "stop-leaves-the-socket-unread", Rule: "overload",
		Why:    "a clean stop drops the one-way sends that it has slowed down",
		File:   "node/broker/internal/core/broker.go",
		Old:    "&& b.sends.BeginStop() {",
		New:    "&& b.sends.BeginStop() && false {",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAHandOverStoresWhatCannotBeForwarded
	Mutant{
		Name: "switch-drops-waiting-sends", Rule: "overload",
		Why:    "a switch drops the one-way sends that cannot be forwarded",
		File:   sendQueue,
		Old:    "{ return !q.router.Forwards(s, true) })",
		New:    "{ return false })",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestARelayIsSlowedByItsMarks
	Mutant{
		Name: "marks-are-answered-at-once", Rule: "overload",
		Why:    "a flood through a proxy is not slowed",
		File:   "node/broker/internal/core/sendrouter.go",
		Old:    "slows := p.slowed || p.parked",
		New:    "slows := false",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAProxyPassesTheSlowingOn
	Mutant{
		Name: "relay-reads-on", Rule: "overload",
		Why:    "a proxy buffers a flood until it closes the link",
		File:   relayOneWay,
		Old:    "if on != t.oneWay.muted {",
		New:    "if false {",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestALinkThatIsMerelySlowIsNotReplaced
	Mutant{
		Name: "slowed-link-is-replaced", Rule: "overload",
		Why:    "a proxy closes a link that is merely slow, and loses its one-way sends",
		File:   "node/internal/relay/link.go",
		Old:    "t.overdue = max(t.overdue, t.movesUntil())",
		New:    "",
		Drills: []string{"A24"}, Survivor: true,
	},
	Mutant{
		Name: "awaited-one-way-send-not-resent", Rule: "overload",
		Why:    "a former master drops a one-way send whose refusal is still on its way when the master changes again",
		File:   "node/internal/relay/tunnel.go",
		Old:    " || q.unheard && r.config.ResendOneWay",
		New:    "",
		Drills: []string{"A24"}, Plan: "awaited-one-way-send-not-resent",
	},
	Mutant{
		Name: "first-send-holds-the-others", Rule: "overload",
		Why:    "a proxy gathers seconds of sends behind a slow first one, and the master stores them all although nobody waits",
		File:   "node/internal/relay/link.go",
		Old:    "h.Opaque == t.asked && h.Sealed",
		New:    "false",
		Drills: []string{"R"}, Plan: "first-send-holds-the-others",
	},
	Mutant{
		Name: "go-loader-is-shed", Rule: "overload",
		Why:    "one early answer makes a master refuse most of a Go loader that would have got through",
		File:   "node/broker/internal/sendqueue/sweep.go",
		Old:    " && !spared",
		New:    " && (!spared || true)",
		Drills: []string{"A24"}, Plan: "go-loader-is-shed",
	},
	Mutant{
		Name: "hand-over-uses-up-the-hold", Rule: "overload",
		Why:    "a relay drops the Go client's one-way sends if a hand-over takes over 2.5 s",
		File:   "node/internal/relay/tunnel.go",
		Old:    "!strings.Contains(f.Head.Remark, wire.RemarkHandsOver)",
		New:    "(!strings.Contains(f.Head.Remark, wire.RemarkHandsOver) || true)",
		Drills: []string{"A24"}, Plan: "hand-over-uses-up-the-hold",
	},
	Mutant{
		Name: "hold-ends-before-the-answer", Rule: "overload",
		Why:    "a relay drops the Go client's one-way sends while a new master is slow to accept the first",
		File:   "node/internal/relay/oneway.go",
		Old:    "if q.unheard && t.flying[classSend] > 0 {",
		New:    "if false {",
		Drills: []string{"A24"}, Plan: "hand-over-uses-up-the-hold",
	},
	Mutant{
		Name: "left-link-closes-at-once", Rule: "overload",
		Why:    "a relay closes its connection to a replaced master while one-way sends are on their way",
		File:   "node/internal/relay/parting.go",
		Old:    "if !t.oneWay.mayBeUnread() {",
		New:    "if true {",
		Drills: []string{"A24"}, Plan: "left-link-closes-at-once",
	},
	Mutant{
		Name: "unflagged-send-not-resent", Rule: "overload",
		Why:    "a former master drops the Go client's one-way sends that are in flight when the master changes again",
		File:   "node/internal/relay/tunnel.go",
		Old:    "q.unheard && r.config.ResendOneWay",
		New:    "q.isOneWaySend() && r.config.ResendOneWay",
		Drills: []string{"A24"}, Plan: "unflagged-send-not-resent",
	},
	Mutant{
		Name: "new-master-refuses-a-waiting-job", Rule: "overload",
		Why:    "a former master that leads again refuses the Go client's one-way sends until a slave has joined",
		File:   "node/broker/internal/sendqueue/queue.go",
		Old:    "q.router.TakingOver()",
		New:    "false",
		Drills: []string{"A24"}, Plan: "new-master-refuses-a-waiting-job",
	},
	Mutant{
		Name: "loader-arrives-in-two-steps", Rule: "overload",
		Why:    "a proxy holds a loader for a second behind its first sends, and the new master takes the jump for an overload",
		File:   "node/internal/relay/tunnel.go",
		Old:    "t.askAt = r.now.Add(askPause)",
		New:    "t.askAt = r.now.Add(probePause)",
		Drills: []string{"A24"}, Plan: "loader-arrives-in-two-steps",
	},
)
