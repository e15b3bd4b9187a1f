package mutants

// The send window, and the hand-over that tries another master. The comment of a survivor names the unit test that kills it.

const (
	windowRule = "node/broker/internal/overload/window.go"
	windowUse  = "node/broker/internal/sendqueue/window.go"
	sendSweep  = "node/broker/internal/sendqueue/sweep.go"
	sendQueue  = "node/broker/internal/sendqueue/queue.go"
	sendTurn   = "node/broker/internal/produce/queued.go"
)

var _ = add(
	Mutant{
		Name: "overload-is-stored", Rule: "overload",
		Why:    "the master stores every send, and all of them time out",
		File:   windowUse,
		Old:    "if !q.windowed() || q.open() < size ||",
		New:    "if true ||",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "shedding-keeps-a-long-backlog", Rule: "overload",
		Why:    "the sends that are not refused still time out",
		File:   windowRule,
		Old:    "\t\treturn w.NarrowSize(l)\n",
		New:    "\t\treturn 3 * w.NarrowSize(l)\n",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "refusals-stay-slow", Rule: "overload",
		Why:    "Java's further tries are stored too late",
		File:   windowRule,
		Old:    "if now < w.shedUntil {",
		New:    "if false {",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "burst-is-refused", Rule: "overload",
		Why:    "a burst is refused although all of it would be acknowledged",
		File:   windowRule,
		Old:    "\tawaited := w.awaited(queued)\n",
		New:    "\tl.Patience /= 3\n\tawaited := w.awaited(queued)\n",
		Drills: []string{"A23", "A24"},
	},
	// TestSendsThatHaveTimedOutAreNoExcess
	Mutant{
		Name: "timed-out-sends-count-twice", Rule: "overload",
		Why:    "a loader is refused for the sends that it has given up",
		File:   windowRule,
		Old:    "return w.open - stale + queued",
		New:    "return w.open - 0*stale + queued",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestTheExcessEndsWithTheOverloadAlsoUnderALoader
	Mutant{
		Name: "excess-never-ends", Rule: "overload",
		Why:    "threads that send again at once are refused for ever",
		File:   windowRule,
		Old:    "\tif awaited <= max(",
		New:    "\tif !w.Narrow(now) && awaited <= max(",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAnEarlyBurstOnALongLinkIsNoExcess
	Mutant{
		Name: "short-round-is-the-capacity", Rule: "overload",
		Why:    "a burst is refused because a small round's latency was taken for the capacity",
		File:   windowRule,
		Old:    "> benefitPercent*",
		New:    "> min(benefitPercent, 100)*",
		Drills: []string{"A24"}, Survivor: true,
	},
	Mutant{
		Name: "slow-syncs-are-overload", Rule: "overload",
		Why:    "sends are refused although that makes no sync quicker",
		File:   windowRule,
		Old:    "slowSyncs := r.stall >= l.slowRound() &&",
		New:    "slowSyncs := false && r.stall >= l.slowRound() &&",
		Drills: []string{"A23", "A24"},
	},
	Mutant{
		Name: "window-holds-a-cold-loader", Rule: "overload",
		Why:    "a loader's first sends wait for the window to grow, and time out",
		File:   windowUse,
		Old:    "return floods || !q.window.Spares(q.env.Now.Mono, q.limits())",
		New:    "return floods || true",
		Drills: []string{"A24"},
	},
	// TestALoaderThatIsLateIsSpared kills it in CI.
	Mutant{
		Name: "late-loader-is-refused", Rule: "overload",
		Why:    "quick refusals use up a batch job of which only some sends would time out",
		File:   windowRule,
		Old:    "loader := !w.load.grown &&",
		New:    "loader := false &&",
		Drills: []string{"A24"},
	},
	Mutant{
		Name: "inherited-overload-is-a-loader", Rule: "overload",
		Why:    "a former master forwards all of an overload, because its backlog returned with a jump",
		File:   "node/broker/internal/overload/load.go",
		Old:    "if !d.grown || now.Sub(d.large) > l.span() {",
		New:    "if true {",
		Drills: []string{"A22"}, Plan: "inherited-overload-is-a-loader",
	},
	Mutant{
		Name: "successor-is-not-warned", Rule: "overload",
		Why:    "after a hand-over, the overload has a second onset",
		File:   "node/broker/internal/authority/reach.go",
		Old:    "if h.PeerStrained {",
		New:    "if false {",
		Drills: []string{"A22"}, Plan: "successor-is-not-warned",
	},
	Mutant{
		Name: "warning-awaits-a-refusal", Rule: "overload",
		Why:    "a hand-over comes before the first refusal, and the successor stores all that has piled up",
		File:   windowUse,
		Old:    "return q.Overloaded() || q.progress.master &&",
		New:    "return q.Overloaded() || false &&",
		Drills: []string{"A22"}, Plan: "warning-awaits-a-refusal",
	},
	Mutant{
		Name: "next-leader-is-not-warned", Rule: "overload",
		Why:    "each new DLedger leader fills its disk, and hands over for that",
		File:   "node/broker/internal/dledger/member.go",
		Old:    "return p.reachable() && p.status.strained",
		New:    "return false",
		Drills: []string{"A22"}, Plan: "next-leader-is-not-warned",
	},
	Mutant{
		Name: "classic-disks-take-turns", Rule: "overload",
		Why:    "a narrow window is one batch, which the master and its slaves sync in turn",
		File:   windowUse,
		Old:    "if q.batchFull() {",
		New:    "if false {",
		Drills: []string{"A22"}, Plan: "classic-disks-take-turns",
	},
	// TestOnlyAGroupThatWasIdleStalls
	Mutant{
		Name: "busy-disk-seems-slow", Rule: "overload",
		Why:    "an overload is stored for many seconds, because one small round has waited for other work",
		File:   "node/broker/internal/overload/progress.go",
		Old:    "if stalled && r.busy < l.span()/2 {",
		New:    "if stalled {",
		Drills: []string{"A22"}, Survivor: true,
	},
	Mutant{
		Name: "quick-first-sync-hides-slow-ones", Rule: "overload",
		Why:    "two sends in three are refused under slow syncs, because the first of them took under 600 ms",
		File:   windowRule,
		Old:    "r.stall >= l.slowRound() &&",
		New:    "r.stall >= 2*l.slowRound() &&",
		Drills: []string{"A23"}, Plan: "quick-first-sync-hides-slow-ones",
	},
	Mutant{
		Name: "late-lump-hides-slow-syncs", Rule: "overload",
		Why:    "the first slow round counts as the capacity, because its proof has also covered later sends",
		File:   "node/broker/internal/overload/progress.go",
		Old:    "|| own.provedLittle(l) &&",
		New:    "|| false &&",
		Drills: []string{"A23"}, Plan: "late-lump-hides-slow-syncs",
	},
	Mutant{
		Name: "syncs-in-turn-seem-slow", Rule: "overload",
		Why:    "an overload stops a group on small volumes, because a round there has half their pace",
		File:   "node/broker/internal/overload/progress.go",
		Old:    "< l.Floor/3",
		New:    "< l.Floor/2",
		Drills: []string{"scenarios/mutants/drills/overload-on-small-volumes.yaml"},
	},
	Mutant{
		Name: "large-sends-hide-slow-syncs", Rule: "overload",
		Why:    "sends are refused under slow syncs, because the bytes of the first slow round seem to explain it",
		File:   "node/broker/internal/overload/progress.go",
		Old:    "< l.Floor/3",
		New:    "< l.Floor/4",
		Drills: []string{"A23"}, Plan: "large-sends-hide-slow-syncs",
	},
	Mutant{
		Name: "repeats-make-a-loader-grow", Rule: "overload",
		Why:    "a small loader is refused, because it replaces the sends that have timed out",
		File:   "node/broker/internal/overload/load.go",
		Old:    "awaited > 3*(d.level+l.Floor/2)",
		New:    "gained > 2*d.level+d.level/2",
		Drills: []string{"A24"}, Plan: "repeats-make-a-loader-grow",
	},
	Mutant{
		Name: "overload-outlasts-its-backlog", Rule: "overload",
		Why:    "a batch job is refused in a stall, because an overload has ended seconds before",
		File:   windowRule,
		Old:    "if w.calmSince != 0 &&",
		New:    "if false &&",
		Drills: []string{"scenarios/mutants/drills/loader-after-an-overload.yaml"},
	},
	// TestAStallExcusesAnOverloadOnlyForAWhile
	Mutant{
		Name: "stall-excuses-any-backlog", Rule: "overload",
		Why:    "a steep overload after a stall stops a group for most of a minute",
		File:   windowRule,
		Old:    " && !hopeless",
		New:    " && (true || !hopeless)",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestOneLuckyRoundIsNotThePace
	Mutant{
		Name: "lucky-round-is-the-capacity", Rule: "overload",
		Why:    "one short round on a throttled volume hides a mild overload",
		File:   "node/broker/internal/overload/progress.go",
		Old:    ".plus(r.last[0]).plus(r.last[1])",
		New:    ".plus(r.last[0])",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestAWellKnownPaceIsTheMeanWithoutAStall
	Mutant{
		Name: "best-lump-is-the-capacity", Rule: "overload",
		Why:    "two lucky rounds on a throttled volume hide a mild overload",
		File:   "node/broker/internal/overload/progress.go",
		Old:    "if r.busy+r.present(proof).took >= l.wellKnown() {",
		New:    "if false {",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestANarrowWindowOutlastsAShortPause
	Mutant{
		Name: "pause-closes-the-window", Rule: "overload",
		Why:    "one pause of the disks makes a narrow window too small to fill them",
		File:   "node/broker/internal/overload/progress.go",
		Old:    "next.at) < 2*l.span() &&",
		New:    "next.at) < l.span() &&",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestAFewOneWaySendsAreSparedWithALoader
	Mutant{
		Name: "trickle-is-a-flood", Rule: "overload",
		Why:    "a few one-way sends beside a loader are held, and its master counts as overloaded",
		File:   windowUse,
		Old:    "(q.flooded || !q.window.Trickles(q.limits()))",
		New:    "(true || !q.window.Trickles(q.limits()))",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestEitherKeyTurnsTheWindowOff
	Mutant{
		Name: "window-stays-on", Rule: "overload",
		Why:    "sends are held back although a key has turned the window off",
		File:   "node/broker/internal/config/options.go",
		Old:    "return o.RefuseOverload && o.MaxSendQueueBytes > 0",
		New:    "return o.MaxSendQueueBytes > 0",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestASendThatOnlyTheWindowHoldsOutlastsAStall
	Mutant{
		Name: "held-send-gets-the-disks-time-out", Rule: "overload",
		Why:    "a send is refused in a stall that it would have outlasted without the window",
		File:   sendSweep,
		Old:    "limit = max(limit, limits.Lifetime())",
		New:    "limit = min(limit, limits.Lifetime())",
		Drills: []string{"A24"}, Survivor: true,
	},
	// TestAMasterThatCannotWriteQueuesNothing
	Mutant{
		Name: "window-delays-a-refusal", Rule: "overload",
		Why:    "a master that cannot write holds sends for seconds before it refuses them",
		File:   sendQueue,
		Old:    "return why != nil && why.Throttle == replog.NotThrottled",
		New:    "return why != nil && false",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestASmallProducerOutlastsAPauseInAnOverload
	Mutant{
		Name: "small-producer-is-shed", Rule: "overload",
		Why:    "a connection that sends little is refused beside one that overloads the group",
		File:   sendSweep,
		Old:    "overloaded && l.size >= heavy",
		New:    "overloaded && l.size >= 0*heavy",
		Drills: []string{"A22"}, Survivor: true,
	},
	// TestDueTimersTakeAPartOfTheWindow
	Mutant{
		Name: "timers-fill-the-log", Rule: "overload",
		Why:    "timers that fall due together lock the producers out",
		File:   windowUse,
		Old:    "\tcase !q.windowed():\n\t\treturn math.MaxInt64",
		New:    "\tcase true:\n\t\treturn math.MaxInt64",
		Drills: []string{"A22"}, Survivor: true,
	},
	Mutant{
		Name: "former-master-floods-its-link", Rule: "overload",
		Why:    "after a hand-over, the sends of stock clients time out on their way to the successor",
		File:   sendQueue,
		Old:    "if !q.windowed() {\n\t\treturn false\n\t}\n\tif q.Offer(",
		New:    "if true {\n\t\treturn false\n\t}\n\tif q.Offer(",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "straggler-causes-refusals", Rule: "overload",
		Why:    "sends are refused for a slow slave that is about to leave the set",
		File:   windowUse,
		Old:    "if !q.progress.master || q.flooded ||",
		New:    "if true ||",
		Drills: []string{"A23"}, Plan: "straggler-causes-refusals",
	},
	// TestASmallWriteDoesNotHideASlowOne
	Mutant{
		Name: "small-write-hides-a-slow-disk", Rule: "P26",
		Why:  "a master hands over to a slave whose disk is just as throttled, and nothing is acknowledged for seconds",
		File: "node/broker/internal/env/diskdelay.go",
		Old:  "return max(delay, slowTrace)", New: "return delay",
		Drills: []string{"A22"}, Survivor: true,
	},
	Mutant{
		Name: "join-stops-an-overloaded-group", Rule: "overload",
		Why:  "acknowledgements wait for a slave that cannot catch up",
		File: "node/broker/internal/replication/proven.go",
		Old:  "return prompt || level ||", New: "return true || prompt || level ||",
		Drills: []string{"A22"}, Plan: "join-stops-an-overloaded-group",
	},
	Mutant{
		Name: "overload-circles-the-master", Rule: "P26",
		Why:  "the mastership goes round among healthy brokers",
		File: "node/controller/internal/election/trial.go",
		Old:  "return st.trial.successor != 0 && now", New: "return false && now",
		Drills: []string{"A22"},
	},
	Mutant{
		Name: "thin-uplink-keeps-its-master", Rule: "P26",
		Why:  "a master whose own links alone are thin stays, and refuses half of the sends",
		File: "node/controller/internal/election/trial.go",
		Old:  "return st.trial.successor != 0 && now", New: "return now",
		Drills: []string{"A23"},
	},
)
