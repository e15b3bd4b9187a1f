package mutants

const (
	positionPart = "node/broker/internal/position/"
	membersPart  = "node/broker/internal/members/"
)

// What makes a consumer group get all that it has subscribed to.
var _ = add(
	Mutant{
		Name: "pull-gets-the-newest-filter", Rule: "own filter",
		Why:  "a member is moved past messages that it wants, because another member's filter serves its pulls",
		File: membersPart + "match.go",
		Old:  "sub, current := row.shared,", New: "sub, current := g.subscription(h.Topic),",
		Drills: subscriptionDrills,
	},
	Mutant{
		Name: "early-pull-gets-the-only-selector", Rule: "Q10",
		Why:  "after a restart, a Java broadcaster pulls before its heartbeat, and another member's SQL92 filter passes over its messages",
		File: membersPart + "match.go",
		Old:  "inLog := !g.Broadcasting() &&", New: "inLog := g.Broadcasting() ||",
		Plan: "pull-comes-before-its-heartbeat",
	},
	Mutant{
		Name: "connected-members-stand-for-their-group", Rule: "Q10",
		Why:  "after a reconnect, a Go broadcaster gets the filter of the member that has returned first, and misses its messages",
		File: membersPart + "match.go",
		Old:  "!inLog && !retries ||", New: "!inLog && !retries && h.SubVersion != 0 ||",
		Plan: "go-broadcaster-skips",
	},
	Mutant{
		Name: "one-of-several-filters-is-guessed", Rule: "Q10",
		Why:  "after a reconnect in a deployment, a Go member gets what another member's SQL92 filter selects",
		File: membersPart + "match.go",
		Old:  "several := logged.Differs() || ", New: "several := ",
		Plan: "go-member-reconnects-in-a-deployment",
	},
	Mutant{
		Name: "go-pull-is-taken-for-one-by-tags", Rule: "Q10",
		Why:  "a Go member with an SQL92 filter gets every message until its heartbeat, and does not filter them",
		File: "node/broker/internal/consume/pull.go",
		Old:  "return h.SubVersion != 0 && cmp.Or(", New: "return cmp.Or(",
		Plan: "go-member-gets-another-selector",
	},
	Mutant{
		Name: "group-with-one-filter-waits", Rule: "Q10",
		Why:  "after a reconnect, each member of a group with one filter pauses until its own heartbeat",
		File: membersPart + "match.go",
		Old:  "logged.Find(row.digest) >= 0", New: "false",
		Plan: "go-member-with-the-only-filter-reconnects",
	},
	Mutant{
		Name: "forwarder-names-no-broadcaster", Rule: "Q10",
		Why:  "after a planned switch, Go broadcasters get nothing until their next route poll",
		File: membersPart + "forwarded.go",
		Old:  "row := m.Row(topic)\n\tif row == nil {", New: "row := m.Row(topic)\n\tif row == nil || m.Broadcasts {",
		Plan: "switch-under-go-broadcasters",
	},
	// TestAnAddedFilterBeginsAtADroppedOneOnlyForItsTags
	Mutant{
		Name: "dropped-filter-holds-the-next-back", Rule: "Q8",
		Why:  "a deployment that adds a tag repeats all since the last one dropped another",
		File: positionPart + "overlap.go",
		Old:  "(tags == nil || f.SQL || !f.Known()) && !outdated", New: "!outdated",
		Drills: subscriptionDrills, Survivor: true,
	},
	Mutant{
		Name: "evicted-filter-takes-its-progress-along", Rule: "Q8",
		Why:  "32 pods with their own filters are replaced, and a queue repeats all its messages",
		File: positionPart + "filters.go",
		Old:  "\tafter := append(slices.Clip(before), before.entryFor(f))\n\tif full {\n\t\tafter = after.shortened()\n\t}\n",
		New:  "\tafter := before\n\tif full {\n\t\tafter = after[1:]\n\t}\n\tafter = append(slices.Clip(after), after.entryFor(f))\n",
		Plan: "pods-with-their-own-filters-are-replaced",
	},
	// TestAddedSelectorGoesBackThreeFilters
	Mutant{
		Name: "selector-goes-back-to-every-filter", Rule: "Q8",
		Why:  "a job whose SQL92 filter holds the time reads its last 31 runs again",
		File: positionPart + "overlap.go",
		Old:  "outdated := added.SQL &&", New: "outdated := false &&",
		Drills: subscriptionDrills, Survivor: true,
	},
	// TestAddedSelectorGetsWhatARecentFilterHasMissed
	Mutant{
		Name: "newest-filters-are-the-last-added", Rule: "Q8",
		Why:  "after three canaries, a new SQL92 filter skips the backlog of the one that it replaces",
		File: positionPart + "filters.go",
		Old:  "cmp.Compare(uses.byFilter[a.Digest].namedUntil, uses.byFilter[b.Digest].namedUntil)", New: "0",
		Drills: subscriptionDrills, Survivor: true,
	},
	// TestSelectorPullGoesOnBehindAFormerMaster
	Mutant{
		Name: "selector-pauses-at-a-switch", Rule: "own filter",
		Why:  "after a planned switch, an SQL92 member whose heartbeat was not the latest gets nothing until its next route poll",
		File: membersPart + "match.go",
		Old:  "known = max(known, row.shared.newest)", New: "known = row.SubVersion",
		Drills: subscriptionDrills, Survivor: true,
	},
	Mutant{
		Name: "late-group-starts-at-the-end", Rule: "Q7",
		Why:  "a group that began during an outage skips what was sent until it has found the new master",
		File: positionPart + "lateclients.go",
		Old:  "return min(visible, max(first, p.ends[k]))", New: "return visible",
		Edits: []Edit{{
			File: positionPart + "lateclients.go",
			Old:  "return min(t.log.Confirm(), t.promoted.log)", New: "return t.log.Confirm()",
		}},
		Plan: "group-starts-during-an-outage", Scope: "position-late",
	},
	Mutant{
		Name: "go-rebalance-looks-like-a-missed-offset", Rule: "Q9",
		Why:  "a Go consumer that gives up one queue is moved back in its others, and repeats messages",
		File: positionPart + "table.go",
		Old:  "return !goClient || doubtedHere || e.noneStored()", New: "return true",
		Plan: "go-consumer-gives-up-a-queue",
	},
	// TestAGoConsumerThatWasToldNoOffsetGoesBack
	Mutant{
		Name: "go-consumer-is-never-doubted", Rule: "Q9",
		Why:  "a Go consumer that asked before its group's start was fixed skips what was sent since the promotion",
		File: positionPart + "ownposition.go",
		Old:  "p.Progress > 0 || !c.FromLast", New: "p.Progress != metadata.NoOffset || !c.FromLast",
		Drills: []string{"R"}, Survivor: true, Scope: "position-go",
	},
	Mutant{
		Name: "start-is-not-told", Rule: "Q7",
		Why:  "each member of a new group starts a queue at the end that it has then",
		File: positionPart + "table.go",
		Old:  "e.fixedStart, e.hasFixedStart = start, start != metadata.NoOffset", New: "e.fixedStart, e.hasFixedStart = start, false",
		Drills: subscriptionDrills, Scope: "position-start",
	},
	Mutant{
		Name: "commit-raises-every-mark", Rule: "Q8",
		Why:  "an old member's commit passes the tag that a deployment adds",
		File: positionPart + "marks.go",
		Old:  "return m.filters[own].Covers(m.filters[i])", New: "return true",
		Drills: subscriptionDrills, Scope: "position-filters-kept",
	},
	Mutant{
		Name: "unknown-member-begins-at-the-highest-mark", Rule: "Q8",
		Why:  "a member that asks for its offset on another connection skips what its filter has missed",
		File: positionPart + "marks.go",
		Old:  "return slices.Min(m.at)", New: "return slices.Max(m.at)",
		Drills: []string{"R"}, Survivor: true, Scope: "position-filters",
	},
	Mutant{
		Name: "ordered-replay-leaves-messages-out", Rule: "Q8",
		Why:  "an orderly consumer ends with a missed message after later ones of its key",
		File: positionPart + "marks.go",
		Old:  "m.at[i] = min(at, offset)", New: "m.at[i] = max(at, offset+1)",
		Drills: []string{"R"}, Survivor: true, Scope: "position-ordered",
	},
	Mutant{
		Name: "unproven-commit-raises-a-mark", Rule: "Q9",
		Why:  "a member adds a tag, and commits past the messages that it has passed over without it",
		File: positionPart + "markreaders.go",
		Old:  "if !m.proves(readers, c) {\n\t\treturn unknownFilter", New: "if !c.known() {\n\t\treturn unknownFilter",
		Drills: []string{"R"}, Survivor: true, Scope: "position-resubscribed",
	},
	// TestMemberThatAddsATagWhileItHoldsAQueueGoesBack
	Mutant{
		Name: "widened-member-keeps-its-position", Rule: "Q9",
		Why:  "a member that adds a tag while it holds a queue waits for what it has passed over until it gains the queue again",
		File: positionPart + "table.go",
		Old:  "keptQueue := e.changedFilter &&", New: "keptQueue := false &&",
		Drills: []string{"R"}, Survivor: true,
	},
	Mutant{
		Name: "unseen-filter-change-trusted", Rule: "Q9",
		Why:  "a member changes its filter during a failover, and its commit passes what only the new one selects",
		File: positionPart + "markreaders.go",
		Old:  "c.since == SoleFilter || i >= 0 &&", New: "c.since == SoleFilter || len(readers) == 0 || i >= 0 &&",
		Drills: []string{"R"}, Survivor: true, Scope: "position-resubscribed-kept",
	},
	Mutant{
		Name: "earlier-subscription-proves-a-position", Rule: "Q9",
		Why:  "a member drops a tag and adds it again, and never gets what it has passed over in between",
		File: positionPart + "markreaders.go",
		Old:  "readers[i].Version >= c.since {", New: "true {",
		Drills: []string{"R"}, Survivor: true, Scope: "position-resubscribed",
	},
	Mutant{
		Name: "forwarder-names-no-member", Rule: "Q9",
		Why:  "after a planned switch during a deployment, the members behind the former master repeat messages",
		File: "node/broker/internal/core/forward.go",
		Old:  "fw.members.NameMember(s, f)", New: "f",
		Plan: "switch-during-a-deployment",
	},
	Mutant{
		Name: "slave-refuses-a-stranded-consumer", Rule: "Q2",
		Why:  "a consumer that stays at a slave gets no message for as long as it runs",
		File: "node/broker/internal/core/answerer.go",
		Old:  "return forwardIf(s.stranded || !s.unloggedFilter)", New: "return forwardIf(s.former)",
		Drills: []string{"M-stranded"},
	},
	Mutant{
		Name: "master-never-hears-of-a-stranded-consumer", Rule: "Q2",
		Why:  "members at different brokers each see only themselves, and all read every queue",
		File: "node/broker/internal/core/stranded.go",
		Old:  "st.stranded = st.last.Sub(st.since) >= heartbeatRound", New: "st.stranded = false",
		Drills: []string{"M-stranded"},
	},
	Mutant{
		Name: "overtaken-commit-raises-a-mark", Rule: "Q9",
		Why:  "a commit waits at a former master while its member adds a tag and goes back, and then passes that tag's messages",
		File: positionPart + "markreaders.go",
		Old:  "i >= 0 && !c.overtaken &&", New: "i >= 0 &&",
		Drills: []string{"R"}, Survivor: true, Scope: "position-forwarded",
	},
	// TestSlaveMovesAConsumerThatHasMissedItsOffset
	Mutant{
		Name: "slave-moves-nobody", Rule: "Q9",
		Why:  "a C++ consumer that has missed its offset skips its backlog at a slave",
		File: positionPart + "pull.go",
		Old:  "shares := !a.OneWay", New: "shares := t.log.IsMaster() && !a.OneWay",
		Drills: []string{"R"}, Survivor: true,
	},
	Mutant{
		Name: "slave-trusts-a-missed-offset", Rule: "Q9",
		Why:  "a C++ consumer begins beyond a lagging slave's end, takes that for its progress, and skips its backlog",
		File: positionPart + "table.go",
		Old:  "return !e.withinQueue() && !e.atSlave", New: "return !e.withinQueue()",
		Drills: []string{"R"}, Survivor: true, Scope: "position-slave",
	},
	Mutant{
		Name: "empty-slave-trusts-a-missed-offset", Rule: "Q9",
		Why:  "a C++ consumer skips its backlog at a slave that has yet to copy the group's offset",
		File: positionPart + "table.go",
		Old:  "return e.notCurrent &&", New: "return false &&",
		Drills: []string{"R"}, Survivor: true, Scope: "position-slave",
	},
	Mutant{
		Name: "missed-offset-gets-an-empty-answer", Rule: "Q9",
		Why:  "a C++ consumer takes the queue's end for its progress while the master has no lease",
		File: positionPart + "table.go",
		Old:  "{evidence.mayBeReplaced, refuse, nil},", New: "{evidence.mayBeReplaced, stall, nil},",
		Drills: []string{"R"}, Survivor: true, Scope: "position-slave",
	},
	Mutant{
		Name: "missed-offset-trusted", Rule: "Q9",
		Why:  "a C++ consumer skips its backlog after one failed offset query",
		File: positionPart + "table.go",
		Old:  "missedOffset := e.progress == UnknownProgress &&", New: "missedOffset := false &&",
		Drills: []string{"R"}, Survivor: true, Scope: "position-start",
	},
	Mutant{
		Name: "earlier-turn-counts", Rule: "Q9",
		Why:  "a C++ consumer regains a queue after a failed offset query, and a pull of its earlier turn passes for its beginning",
		File: positionPart + "pull.go",
		Old:  "\tt.records.forgetPullsOfAllGroups(s, topic, queue)\n", New: "",
		Drills: []string{"R"}, Survivor: true, Scope: "position-start",
	},
	Mutant{
		Name: "master-without-a-lease-moves", Rule: "Q6",
		Why:  "a master whose lease has ended makes a group repeat what it has consumed at the successor",
		File: positionPart + "table.go",
		Old:  "return e.leaseEnded", New: "return false",
		Drills: []string{"M-replaced-master"},
	},
	Mutant{
		Name: "unconfirmed-master-moves", Rule: "Q6",
		Why:  "a replaced master moves a consumer past the messages that it has fetched at the successor",
		File: positionPart + "table.go",
		Old:  "{evidence.keepsOwnOffsets, moveIfConfirmed,", New: "{evidence.keepsOwnOffsets, moveToEnd,",
		Drills: []string{"M-replaced-master"}, Scope: "position-early-election",
	},
	Mutant{
		Name: "pop-passes-another-filter", Rule: "C8",
		Why:  "an old member's receive moves the cursor past the tag that a deployment adds",
		File: "node/broker/internal/pop/otherfilters.go",
		Old:  "if len(pt.missed) == 0 {", New: "if true {",
		Drills: subscriptionDrills,
	},
	Mutant{
		Name: "given-back-message-is-not-filtered", Rule: "C8",
		Why:  "a member stops in a deployment, and another gets a message that only the stopped one's filter selects",
		File: "node/broker/internal/pop/otherfilters.go",
		Old:  "untried := d.attempt == 1 &&", New: "untried := false &&",
		Plan: "stopped-pop-consumer-gives-back",
	},
	// TestFIFOQueueWaitsAMinuteForAnotherFilter
	Mutant{
		Name: "fifo-queue-waits-for-no-filter", Rule: "C8",
		Why:  "an old member takes a key's later message first, and the queue has to repeat it",
		File: "node/broker/internal/pop/otherfilters.go",
		Old:  "if !pl.ordered() || pl.env.Now.Mono >= f.heldUntil {", New: "if true {",
		Drills: []string{"R"}, Survivor: true,
	},
)
