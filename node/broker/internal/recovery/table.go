package recovery

import "time"

// The waits after which silence counts as evidence. docs/reference/recovery.md lists what each can cost.
const (
	// passWait is how long recovery waits for a copy before it leaves a damaged message in the log.
	passWait = 2 * time.Second
	// cutWait is how long it waits for a copy of the log's end.
	cutWait = 5 * time.Second
	// masterCutWait replaces it for a classic master, whose slaves could not follow it after a wrong cut.
	masterCutWait = 30 * time.Second
	// slavesWait is how long a classic master waits for slaves that do not answer.
	slavesWait = 5 * time.Second
	// originWait is how long a broker that has moved waits for an answer from its old address.
	originWait = 2 * time.Second
)

// table has the rows of each stage. The first one that applies decides, and the last one always applies.
// reasons.go says each condition in words.
var table = [...][]row{
	AtHole: {
		{DamageSpreads, damageSpreads, Wait, 0},

		{OldestGivenUp, all(oldestMissing, givenUp), Drop, 0},
		{OldestUnwanted, all(oldestMissing, not(segmentWanted)), LeaveGap, 0},
		{OldestNotAtMaster, all(oldestMissing, askedAll, said(Overruled, Ahead, Retired, MasterLacks)), LeaveGap, 0},
		{OldestMadeRoom, all(oldestMissing, askedAll, roomIsTight), LeaveGap, 0},
		{OldestStillMissing, all(oldestMissing, askedAll, knownGap), LeaveGap, 0},
		{OldestNowhere, all(oldestMissing, answered, not(said(Offers))), LeaveGap, 0},
		{OldestAwaited, oldestMissing, Wait, 0},

		{StaleRefuted, all(stale, said(Contradicts, Overruled, Ahead, Retired)), Clear, 0},
		{StaleGivenUp, all(stale, givenUp), Clear, 0},
		{StaleDispensable, all(stale, nobodyHasIt, smallCut, dispensable), Clear, 0},
		{StaleUnproven, stale, Wait, 0},

		{LogGivenUp, all(logGone, givenUp), Cut, 0},

		{MasterTailAwaited, all(precious, not(filled), tailUnanswered), Wait, masterCutWait},
		{TailAwaited, all(unsynced, not(filled), tailUnanswered), Wait, cutWait},
		{TailTorn, all(unsynced, not(filled)), Cut, 0},

		{Filled, filled, Recover, 0},
		{CopyAwaited, all(not(passed), not(askedAll)), Wait, passWait},
		{CopyMissing, not(passed), Pass, 0},

		// These come before the cuts, which would also take the records behind the hole.
		{ExpiredAtMaster, said(Retired), Expire, 0},
		{ExpiredHereToo, all(askedAll, said(Expired), segmentExpired), Expire, 0},

		{Replaced, said(Overruled), Cut, 0},
		{Outdated, all(said(Ahead), cutsNothingRetained), Cut, 0},
		{Dispensable, all(nobodyHasIt, smallCut, dispensable), Cut, 0},
		{LostEndAwaited, othersAnswerForEnd, Wait, cutWait},
		{LostEnd, othersAnswerForEnd, Cut, 0},
		{LogAwaited, logGone, Wait, 0},
		{NoCopy, always, Wait, 0},
	},
	Moved: {
		{Copied, twinRuns, Refuse, 0},
		{OriginAwaited, searching, Wait, originWait},
		{OriginGone, always, Proceed, 0},
	},
	BeforeLeading: {
		{SecondMaster, masterRuns, Wait, 0},
		{SlavesAwaited, slaveUnheard, Wait, slavesWait},
		{DifferentLogs, all(not(givenUp), namesConflict), Wait, 0},
		{NewerLogDiverges, all(not(givenUp), newerLogDiverges), Wait, 0},
		{SourceDamaged, all(not(givenUp), sourceDamaged), Copy, 0},
		{LongerLog, all(not(givenUp), hasSource), Copy, 0},
		{NewerLogBeginsLater, all(not(givenUp), peerIsAhead), Wait, 0},
		{ShownLogAway, all(not(givenUp), shownLogAway), Wait, 0},
		{CopyComplete, extended, Recover, 0},
		{NoLongerLog, always, Proceed, 0},
	},
	WithGap: {
		{GapGivenUp, givenUp, Drop, 0},
		{GapExpired, all(segmentExpired, not(pinned)), Drop, 0},
		{GapExpiredAtMaster, said(Retired), Drop, 0},
		{GapLostEverywhere, all(segmentExpired, lostEverywhere), Drop, 0},
		{GapOpen, always, Wait, 0},
	},
	Joining: {
		{OtherLog, otherLog, Refuse, 0},
		{EmptyAndPassed, all(retentionPassed, empty), Move, 0},
		{MasterHasGap, holdsMastersGap, Wait, 0},
		{StillInSet, all(mustStartOver, inSet), Wait, 0},
		{FirstRecordsAwaited, all(mustStartOver, not(delivered)), Sample, 0},
		{PassedByRetention, retentionPassed, StartOver, 0},
		{TablesCut, tablesCut, StartOver, 0},
		{NotJoinable, outOfRange, Wait, 0},
		{NoCommonEpoch, noCommonEpoch, Refuse, 0},
		{PartsBeforeFirst, partsBeforeFirst, Refuse, 0},
		{CutBreaksPromise, cutBreaksPromise, Refuse, 0},
		{DivergedTail, divergedTail, Cut, 0},
		{Prefix, always, Proceed, 0},
	},
	Stuck: {
		{StoreDoubted, all(covered, doubted), AdviseEmpty, 0},
		{OthersFollow, all(covered, othersFollow), AdviseEmpty, 0},
		{RecordsRefused, covered, Wait, 0},
		{EitherMayBeWrong, always, Wait, 0},
	},
}

// condition is what a row asks of the evidence.
type condition = func(*Evidence) bool

func always(*Evidence) bool { return true }

func not(c condition) condition { return func(e *Evidence) bool { return !c(e) } }

func all(conditions ...condition) condition {
	return func(e *Evidence) bool {
		for _, c := range conditions {
			if !c(e) {
				return false
			}
		}
		return true
	}
}

// said holds if any peer has given one of the verdicts.
func said(verdicts ...Verdict) condition {
	return func(e *Evidence) bool { return e.said(verdicts...) > 0 }
}
