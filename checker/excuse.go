package checker

import "slices"

// Excuse names a reason for which a judge lets something pass.
type Excuse string

// The excuses. ExcuseTable explains each. A strict world has none.
const (
	CopiesDestroyed   Excuse = "copies-destroyed"
	NoHolderCouldLead Excuse = "no-holder-could-lead"
	SingleCopy        Excuse = "single-copy"
	NoLease           Excuse = "no-lease"
	ExpiredBeforeFork Excuse = "expired-before-fork"
	LatentDamage      Excuse = "latent-damage"
	DamagedLog        Excuse = "damaged-log"
	DamagedVoter      Excuse = "damaged-voter"
	DeposedGrant      Excuse = "deposed-grant"
	ExpiredUnread     Excuse = "expired-unread"
	StartLost         Excuse = "start-lost"
	OffsetReused      Excuse = "offset-reused"
	NeedsOperator     Excuse = "needs-operator"
	ForkedRecord      Excuse = "forked-record"
	Rewritten         Excuse = "rewritten"
)

// These names appear in older reports only. What they covered is part of the specification.
const (
	Expired           Excuse = "expired"
	CopyDiedInFlight  Excuse = "copy-died-in-flight"
	SuccessorWiped    Excuse = "successor-wiped"
	DamagedMember     Excuse = "damaged-member"
	EarlierSet        Excuse = "earlier-set"
	UnknownOutcome    Excuse = "unknown-outcome"
	FencedBySuccessor Excuse = "fenced-by-successor"
	Paused            Excuse = "paused"
	LockInMemory      Excuse = "lock-in-memory"
	AnsweredBySlave   Excuse = "answered-by-slave"
	OvertakenByReset  Excuse = "overtaken-by-reset"
	WrongWallClock    Excuse = "wrong-wall-clock"
)

// ExcuseRule says what an excuse lets pass, and which settings, injected faults or bytes on disks it needs.
type ExcuseRule struct {
	Name          Excuse
	Allows, Needs string
}

// ExcuseTable lists every excuse. docs/test/sweeps.md shows it.
var ExcuseTable = []ExcuseRule{
	{CopiesDestroyed, "The loss of a record", "Faults destroyed every copy that the disks held when it was promised."},
	{NoHolderCouldLead, "The loss of a record", "Settings, an operator or lost disks allow an unclean election, and faults kept every holder from winning it, or damaged the winner's log in front of it. So does a count policy while `holdFeatureLevel` keeps level 0."},
	{SingleCopy, "The loss of a record", "The policy promises one copy, and a fault destroyed it, kept its broker from being elected, or damaged the log in front of it before an unclean election."},
	{NoLease, "The loss of a record", "`writeLease=off` with a count policy or an unclean election; its master acknowledged it from 3 s before it was replaced, or before it fell silent if faults delayed the controllers."},
	{ExpiredBeforeFork, "Another message at the offset of an expired one", "`enableElectUncleanMaster`, and an unclean election after it expired"},
	{LatentDamage, "A damaged copy on a new master, until the next check", "Damage under that record while another copy lives. Only other programs that use package `checker` need it."},
	{DamagedLog, "A last check that is left out, a cut message that is not kept, or a second copy of a send that spans a restart", "A fault beyond the model damaged the disk of that broker."},
	{DamagedVoter, "A Raft vote or entry that is not on a member's disk", "A fault damaged or replaced that disk."},
	{DeposedGrant, "A queue lock that overlaps another", "An unclean election lies between them."},
	{ExpiredUnread, "A pending message that was never seen in its queue", "A segment expired between its send and the judge's look at it. Or an unclean winner had expired one."},
	{StartLost, "A new consumer group that skips messages", "Its broker group has lost records with an excuse, and the record of its start may be among them."},
	{OffsetReused, "A push consumer that skips a message", "Its group had read a lost message at or behind that offset. It then missed the next master, or had read beside it, or that master had the skipped message from an earlier epoch."},
	{NeedsOperator, "A group without a master at the end of a scripted drill", "Faults replaced a member's disk and left too few intact ones for a clean election. The controllers must name it."},
	{ForkedRecord, "Broken promises to clients from then on, if every acknowledged message is still in a log or kept aside", "A majority of the controllers was rolled back, and then gave a replaced master a lease or used a set epoch again."},
	{Rewritten, "Later findings about features, each counted by its name", "An open random world without `exactLoss` has had an unclean election, an excused loss, a skip, a forged record or a rollback of all controllers."},
}

// ExcuseUse says how often a run used an excuse, and for what.
type ExcuseUse struct {
	Name   Excuse   `json:"name"`
	Count  int      `json:"count"`
	Covers []string `json:"covers"` // the first maxCovers: keys of messages, records or nodes
}

const maxCovers = 8

// Excused counts the excuses of one run. The zero value is ready to use, and nil counts nothing.
type Excused struct {
	uses []ExcuseUse
	seen map[excusedCase]bool
}

type excusedCase struct {
	name    Excuse
	subject string
}

// Use records that an excuse covers a subject. Each subject counts once.
func (x *Excused) Use(name Excuse, subject string) {
	if x == nil || x.seen[excusedCase{name, subject}] {
		return
	}
	if x.seen == nil {
		x.seen = map[excusedCase]bool{}
	}
	x.seen[excusedCase{name, subject}] = true
	i := slices.IndexFunc(x.uses, func(u ExcuseUse) bool { return u.Name == name })
	if i < 0 {
		i, x.uses = len(x.uses), append(x.uses, ExcuseUse{Name: name})
	}
	u := &x.uses[i]
	if u.Count++; u.Count <= maxCovers {
		u.Covers = append(u.Covers, subject)
	}
}

// Uses lists the excuses in the order of their first use.
func (x *Excused) Uses() []ExcuseUse { return x.uses }
