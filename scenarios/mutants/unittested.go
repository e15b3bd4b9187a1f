package mutants

// Bugs that no drill is known to reach. The comment of each names the unit test that kills it.
var _ = add(
	// TestCopiedOffsetSkipsNoUnacknowledgedMessage
	Mutant{
		Name: "clone-takes-the-told-offset", Rule: "copied offsets",
		Why:  "a group that mqadmin has cloned skips the source's unacknowledged messages",
		File: "node/broker/internal/metadata/copiedoffsets.go",
		Old:  "return offset.needed, differs", New: "return offset.told, differs",
		Drills: []string{"M-pop"}, Survivor: true,
	},
	// TestCommitByOffsetID
	Mutant{
		Name: "commit-needs-the-unique-key", Rule: "transactions",
		Why:  "a commit that names its half message by the offset id is ignored",
		File: "node/broker/internal/transaction/transaction.go",
		Old:  "return err == nil && offset == m.Log", New: "return err != nil && offset == m.Log",
		Drills: []string{"R"}, Survivor: true,
	},
	// TestUndeliveredMessagesAreGivenBack
	Mutant{
		Name: "given-back-message-pays-an-attempt", Rule: "gRPC delivery",
		Why:  "a message that its client never got loses an attempt, and becomes a dead letter early",
		File: "node/proxy/internal/messaging/delivery.go",
		Old:  "\tback.Suspend = true\n", New: "",
		Drills: []string{"M-grpc"}, Survivor: true,
	},
	// TestMessagesThatComeJustBeforeTheDeadlineAreGivenBack
	Mutant{
		Name: "answer-races-the-deadline", Rule: "gRPC delivery",
		Why:  "messages that a push consumer misses by a time-out are renewed for hours",
		File: "node/proxy/internal/messaging/delivery.go",
		Old:  "s.now.Mono > r.lastAnswer", New: "false",
		Drills: []string{"M-grpc"}, Survivor: true,
	},
	// TestAFormerFilterDoesNotMakeEveryWaitingPopSearch, and "filters of a group" in scenarios/costs
	Mutant{
		Name: "every-pop-searches-after-a-deployment", Rule: "C8",
		Why:  "after a change of the filter, each message makes every waiting pop search every queue",
		File: "node/broker/internal/pop/round.go",
		Old:  "searchedAll && !hasMark", New: "searchedAll && !hasMark && pl.filters == nil",
		Drills: []string{"M-pop"}, Survivor: true,
	},
	// TestOnlyAnOversizeMessagePaysForACancelledAnswer
	Mutant{
		Name: "oversize-try-is-free", Rule: "gRPC delivery",
		Why:  "a message that an SDK rejects for its size heads every answer for ever",
		File: "node/proxy/internal/messaging/delivery.go",
		Old:  "s.retryLater(d, d.places[i])", New: "s.giveBack(d, d.places[i])",
		Drills: []string{"M-grpc"}, Survivor: true,
	},
	// TestAnOversizeMessageTravelsAlone
	Mutant{
		Name: "oversize-has-company", Rule: "gRPC delivery",
		Why:  "small messages spend their attempts with one that the SDK rejects",
		File: "node/proxy/internal/messaging/delivery.go",
		Old:  "full = true", New: "full = false",
		Drills: []string{"M-grpc"}, Survivor: true,
	},
	// TestOtherMetadataIsCopiedWithoutAProof
	Mutant{
		Name: "any-metadata-passes-for-users", Rule: "R3",
		Why:  "a replica without a proof gets no copy that holds metadata, and never repairs its damage",
		File: "node/broker/internal/metadata/rawrecords.go",
		Old:  "commitlog.FirstRecord(records)", New: "records",
		Drills: []string{"R"}, Survivor: true,
	},
	// TestNoAdmittedPositionFollowsAnUnservedMessage
	Mutant{
		Name: "served-range-spans-gap", Rule: "Q4",
		Why:  "a seek makes positions from a lost tail certain",
		File: "node/broker/internal/position/table.go",
		Old:  " && e.offset <= max(e.limit, e.served)", New: "",
		Drills: []string{"R"}, Survivor: true, Scope: "position-seek",
	},
	// TestWhoseDoubtAnOffsetQueryEnds
	Mutant{
		Name: "offset-query-ends-all-doubt", Rule: "Q4",
		Why:  "after a promotion, one member's offset query lets another go on at its position from the lost tail",
		File: "node/broker/internal/position/table.go",
		Old:  "e.ownLog && e.noneStored()", New: "e.noneStored()",
		Drills: []string{"R"}, Survivor: true, Scope: "position-lost-tail",
	},
	// TestWhoIsMovedBackAmongThoseThatSendASubscription
	Mutant{
		Name: "unknown-progress-taken-for-a-seek", Rule: "Q4",
		Why:  "a push consumer that sends its subscription and has no offset yet skips new messages",
		File: "node/broker/internal/position/table.go",
		Old:  "h.CommitOffset != 0", New: "h.CommitOffset > 0",
		Drills: []string{"R"}, Survivor: true, Scope: "position-posted",
	},
	// TestWhoIsMovedBackAmongThoseThatSendASubscription
	Mutant{
		Name: "push-member-taken-for-a-seeker", Rule: "Q4",
		Why:  "a push consumer that sends its subscription and is still at offset 0 skips new messages",
		File: "node/broker/internal/position/table.go",
		Old:  "pushMember && ", New: "false && ",
		Drills: []string{"R"}, Survivor: true, Scope: "position-posted",
	},
	// TestRolledBackMemberThatDiscardsItsLogElectsNoLaggard
	Mutant{
		Name: "discard-forgets-the-reports", Rule: "Raft",
		Why:  "a rolled-back DLedger member that retention has passed elects one that lacks acknowledged messages",
		File: guardFile,
		Old:  "if !w.bounded || w.floor.Before(floor) {", New: "if true {",
		Drills: []string{"R"}, Survivor: true,
	},
	// TestBrokerBelowTheFloorIsRefused
	Mutant{
		Name: "old-broker-admitted", Rule: "feature levels",
		Why:  "a broker below the floor keeps its lease, and can be elected to lead a log that it cannot read",
		File: "node/controller/internal/service/brokers.go",
		Old:  "r.Known() && r.Level < feature.Floor", New: "r.Known() && r.Level < feature.Base",
		Drills: []string{"D1"}, Survivor: true,
	},
	// TestMasterWaitsForTheFloor
	Mutant{
		Name: "master-below-the-floor", Rule: "feature levels",
		Why:  "under old controllers a master writes metadata that an old successor drops",
		File: "node/broker/internal/authority/role.go",
		Old:  "case au.awaitsFloor():", New: "case false:",
		Drills: []string{"D1"}, Survivor: true,
	},
	// TestWhichRemovedSegmentsAreClosed
	Mutant{
		Name: "removal-closes-newest", Rule: "removed segments",
		Why:  "a slow move closes segments that have grown since their copy",
		File: "node/broker/internal/commitlog/removal.go",
		Old:  "newestMissing+keptSegments*segmentSize >= end", New: "newestMissing >= end",
		Drills: []string{"R"}, Survivor: true,
	},
	// TestALeaderWithoutAMajorityTellsStoredOffsets
	Mutant{
		Name: "last-leader-ignores-successor", Rule: "Q2",
		Why:  "a replaced DLedger leader tells old offsets",
		File: "node/internal/relay/watch.go",
		Old:  "listed != master || n.view", New: "listed != master && n.view",
		Drills: []string{"R"}, Survivor: true,
	},
	// TestAnEntryOfATruncatedRecordNamesNoOtherOfItsSize
	Mutant{
		Name: "truncated-entry-names-damage", Rule: "R6",
		Why:  "an unreadable message is taken for a truncated one of the same size, and its own queue loses it",
		File: "storage/cut.go",
		Old:  "SyncSome(shortened,", New: "SyncSome(shortened[:0],",
		Drills: []string{"R"}, Survivor: true,
	},
)
