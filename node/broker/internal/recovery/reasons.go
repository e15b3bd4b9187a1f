package recovery

import "strings"

// Reason names the row of the table that has decided.
type Reason uint8

// The reasons, in the order of the table.
const (
	DamageSpreads Reason = iota
	OldestGivenUp
	OldestUnwanted
	OldestNotAtMaster
	OldestMadeRoom
	OldestStillMissing
	OldestNowhere
	OldestAwaited
	StaleRefuted
	StaleGivenUp
	StaleDispensable
	StaleUnproven
	LogGivenUp
	MasterTailAwaited
	TailAwaited
	TailTorn
	Filled
	CopyAwaited
	CopyMissing
	ExpiredAtMaster
	ExpiredHereToo
	Replaced
	Outdated
	Dispensable
	LostEndAwaited
	LostEnd
	LogAwaited
	NoCopy

	Copied
	OriginAwaited
	OriginGone

	SecondMaster
	SlavesAwaited
	DifferentLogs
	NewerLogDiverges
	SourceDamaged
	LongerLog
	NewerLogBeginsLater
	ShownLogAway
	CopyComplete
	NoLongerLog

	GapGivenUp
	GapExpired
	GapExpiredAtMaster
	GapLostEverywhere
	GapOpen

	OtherLog
	EmptyAndPassed
	MasterHasGap
	StillInSet
	FirstRecordsAwaited
	PassedByRetention
	TablesCut
	NotJoinable
	NoCommonEpoch
	PartsBeforeFirst
	CutBreaksPromise
	DivergedTail
	Prefix

	StoreDoubted
	OthersFollow
	RecordsRefused
	EitherMayBeWrong

	reasons = iota
)

// The remedies that several rows share. TARGET stands for the broker in the command.
const (
	skipDamaged = "`lockstep admin skip-damaged TARGET`"
	findCopy    = "start the other replicas; if none has it, restore that file and restart, or give it up with " + skipDamaged
	mountLog    = "if the volume of commitlog/ is not mounted, stop the broker, mount it and start the broker"
	startEmpty  = "move storePathRootDir and any storePathCommitLog away and start empty"
	dumpFirst   = "print what only this store has with `lockstep store dump`, then " + startEmpty
)

// wording is a row for people.
type wording struct {
	when string
	// remedy is what an operator can do about a plan that does not end by itself.
	remedy string
}

var wordings = [reasons]wording{
	DamageSpreads:      {when: "a copy has come, and the next record is damaged too"},
	OldestGivenUp:      {when: "the oldest segment is missing, and an operator gives it up"},
	OldestUnwanted:     {when: "the oldest segment is missing, and has expired or would take the disk past its watermark"},
	OldestNotAtMaster:  {when: "the oldest segment is missing, nobody supplies it, and the group's log begins behind it"},
	OldestMadeRoom:     {when: "the oldest segment is missing, nobody supplies it, and the disk is above `diskMaxUsedSpaceRatio`"},
	OldestStillMissing: {when: "the oldest segment is missing, nobody supplies it, and the broker has run without it before"},
	OldestNowhere:      {when: "the oldest segment is missing, and there is no other replica or each has answered without it"},
	OldestAwaited:      {"the oldest segment is missing", findCopy},
	StaleRefuted:       {when: "the log is older than the epoch file, and a replica has the listed epoch's records there, or the master has moved on"},
	StaleGivenUp:       {when: "the log is older than the epoch file, and an operator gives up what it lacks"},
	StaleDispensable:   {when: "the log is older than the epoch file, every replica lacks that place, and it is unconfirmed or in a newer epoch"},
	StaleUnproven:      {"the log is older than the epoch file", findCopy},
	LogGivenUp:         {when: "the log's files are gone, and an operator gives them up"},
	MasterTailAwaited:  {when: "a classic master's bad record above the durable offset does not look torn, and a slave is silent"},
	TailAwaited:        {when: "the record lies above the durable offset, and a replica is silent"},
	TailTorn:           {when: "the record lies above the durable offset, where a power loss leaves bad records too"},
	Filled:             {when: "a copy has come"},
	CopyAwaited:        {when: "the replicas are being asked for the first time"},
	CopyMissing:        {when: "no copy has come, and recovery has not yet tried to go on behind the record"},
	ExpiredAtMaster:    {when: "the serving master has expired the record, and has the same log behind it"},
	ExpiredHereToo:     {when: "a replica with the same log has expired the record, and it is older than `fileReservedTime`"},
	Replaced:           {when: "the serving master has another epoch there, or begins behind all that the logs share"},
	Outdated:           {when: "another replica begins behind all that the logs share, and the record has expired here too or nothing follows it"},
	Dispensable:        {when: "every replica lacks the record, it is unconfirmed or in a newer epoch, and at most 64 MiB follow"},
	LostEndAwaited:     {when: "the log has lost its end, and a replica is silent"},
	LostEnd:            {when: "the log has lost its end, and that was unconfirmed, or controllers or a registered master answer for it"},
	LogAwaited:         {"the log's files are gone, and no replica has supplied them", mountLog + "; otherwise " + findCopy},
	NoCopy:             {"no replica has supplied the record", findCopy},

	Copied:        {"a broker with the same store runs at the old address", "move it away and start empty, or stop that broker first"},
	OriginAwaited: {when: "the old address has not answered"},
	OriginGone:    {when: "no broker with the same store runs there"},

	SecondMaster:  {"another master of the group runs", "correct brokerId or storePathRootDir, or stop that master"},
	SlavesAwaited: {when: "a slave has not described its log, or the policy needs a slave and none is known"},
	DifferentLogs: {"the log is empty, and the slaves have logs of different names", "stop the slave with the wrong log, and restart this broker"},
	NewerLogDiverges: {"a slave has a newer log that does not continue this one",
		"compare both with `lockstep store dump`; to copy that log, " + startEmpty + "; to lead without it, run " + skipDamaged},
	SourceDamaged: {"the only slave that continues this log cannot read the next record",
		"restore its file; or stop it, " + startEmpty + " to copy another slave, which loses what only this one has; or lead without those records with " + skipDamaged},
	LongerLog:           {"a slave's log continues this one", "keep it running, or lead without those records with " + skipDamaged},
	NewerLogBeginsLater: {"a slave has a newer log that begins behind this one's end", dumpFirst},
	ShownLogAway:        {"a slave has shown a longer log, and is silent now", "start the slaves, or lead without those records with " + skipDamaged},
	CopyComplete:        {when: "records have been copied; afterwards all slaves are asked again"},
	NoLongerLog:         {when: "no slave has shown a longer log, or an operator has given it up"},

	GapGivenUp:         {when: "an operator gives the missing segments up"},
	GapExpired:         {when: "the missing segments are older than `fileReservedTime`, and hold no pending message"},
	GapExpiredAtMaster: {when: "a serving master that misses nothing has expired them"},
	GapLostEverywhere:  {when: "they have expired but for a pending message, and each replica lacks them, or is silent while the disk is full"},
	GapOpen: {"the oldest segments are missing, and retention has not removed them",
		"make room and restart to fetch them, or restore all of them and restart; if a restart fetches nothing and the master has them, " +
			"run `lockstep admin replica rebuild` or, in classic and DLedger mode, restart this slave with an empty store; or give them up with " + skipDamaged},

	OtherLog:            {"the log has another name than the master's", "correct storePathRootDir, or move the directory away and start empty"},
	EmptyAndPassed:      {when: "the log is empty, and the master's begins later"},
	MasterHasGap:        {"the master misses its oldest segments, and this log has records of them", "keep this store, and do what `lockstep admin doctor` says of the master"},
	StillInSet:          {when: "the slave must start over, and is still in the SyncStateSet"},
	FirstRecordsAwaited: {when: "the slave must start over, and the master has not yet delivered its first records"},
	PassedByRetention:   {when: "the master has expired all that the slave must keep"},
	TablesCut:           {when: "a cut for an unclean epoch has taken the slave's only metadata checkpoint"},
	NotJoinable:         {"the master finds no offset that joins the logs, and has not expired what the slave must keep", dumpFirst},
	NoCommonEpoch:       {"the log shares no epoch with the master's", dumpFirst},
	PartsBeforeFirst:    {"the logs part in front of this one's first offset", dumpFirst},
	CutBreaksPromise:    {"following would cut confirmed records, and no unclean election excuses that", "check which log is right with `lockstep store dump`, and replace the other store"},
	DivergedTail:        {when: "the log has a tail that the master lacks"},
	Prefix:              {when: "the log is a prefix of the master's"},

	StoreDoubted: {"the master holds all of this log, and this store has shown a loss", "if its store is the cause, " + startEmpty},
	OthersFollow: {"the master holds all of this log, and another slave is in its SyncStateSet", "if its store is the cause, " + startEmpty},
	RecordsRefused: {"the master holds all of this log, and nothing shows which of the two is wrong",
		"keep this store until `lockstep store dump` shows that the master's log is the right one, and only then " + startEmpty},
	EitherMayBeWrong: {"nothing shows which of the two is wrong",
		"correct what the reason names, and keep this store until `lockstep store dump` shows that the master's log is the right one"},
}

// String says the row's condition in words.
func (r Reason) String() string { return wordings[r].when }

// Remedy says what an operator can do, or is "" if the plan needs nobody. target names the broker
// for `lockstep admin skip-damaged`.
func (r Reason) Remedy(target string) string {
	return strings.ReplaceAll(wordings[r].remedy, "TARGET", target)
}
