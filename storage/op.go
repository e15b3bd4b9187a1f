package storage

import (
	"lockstep/internal/ha"
	"lockstep/storage/vfs"
)

// Lane is an ordered queue of blocking work: operations of one lane start and
// finish in the order they were issued; lanes run beside each other. LaneRead
// alone is unordered.
type Lane uint8

// The lanes of a store.
const (
	LaneLog   Lane = iota // commit log writes, truncation, segment preparation and removal
	LaneSync              // fsync of the commit log
	LaneQueue             // consume queue batches: derived, synced rarely
	LaneMeta              // small files: checkpoint, identity, marks, caches
	LaneRead              // cold reads; unordered
	LaneRaft              // a controller's raft log and snapshots
	NumLanes  = iota
)

// OpKind says what an operation does.
type OpKind uint8

// The operations. Fields an operation uses are named beside it.
const (
	OpNone       OpKind = iota
	OpAppend            // LaneLog: write Data (contiguous) at Off; no sync without Sync (P11)
	OpSync              // LaneSync: make every write that returned before the start durable; Off is the machine's watermark, echoed
	OpTruncate          // LaneLog: cut the log at Off durably, with the cut marker (P10); queues are cut too; Confirm bounds Visible of the answer; bytes from Dispatched on are salvaged
	OpPrepare           // LaneLog: allocate the segment that starts at Off and sync its directory entry ahead of need
	OpQueue             // LaneQueue: append Entries to their consume queues
	OpCheckpoint        // LaneMeta: record Off = durable floor, Confirm, Dispatched, WallMillis (P5c)
	OpSave              // LaneMeta: replace small file Name with Blob atomically and durably
	OpExpire            // LaneMeta, or LaneLog on a full disk: remove whole segments that end at or below Off, and queue files below them
	OpRead              // LaneRead: up to Max verified log bytes from Off, ending at a record's end and inside one segment
	OpPull              // LaneRead: Pull
	OpSeek              // LaneRead: Pull names the queue, WallMillis the store time to look for (code 29); or Off, if it is not 0, the log offset
	OpLoadMeta          // LaneRead: newest complete metadata checkpoint below Off and all later metadata records (M2)
	OpSuspect           // LaneMeta: leave the suspect mark with reason Name, durably
	OpCleanStop         // LaneMeta: everything synced, then the clean-stop mark (last operation of a life)
	OpRaft              // LaneRaft: Raft
	// OpReset, LaneLog: throw all data away and let the log begin at Off, a segment
	// boundary, to be filled from a master whose log begins there (P19). Name is the
	// reason; with it a new store id is drawn first, durably, and the machine exits to
	// be opened anew. "" keeps the identity and is allowed on an empty log only; Max is
	// then the Recovered.Gap that it inherits. With WallMillis, an OpReset or OpTruncate
	// also salvages the newest confirmed records that were stored since that time.
	OpReset
	// OpBoot, LaneMeta: raise the store's boot counter to Max, durably (P18); never
	// lowers it.
	OpBoot
	// OpUsage, LaneRead: measure the disk.
	OpUsage
	// OpEntries, LaneRead: up to Pull.MaxMsgs entries of a consume queue from Pull.Offset.
	OpEntries
	// OpJavaPending, LaneRead: topic, queue and offset of each message below Off that a Java
	// broker left pending.
	OpJavaPending
	// OpIndex, LaneRead: add about Max log bytes below Off to the key index. Result.Offset is
	// where the index's first gap begins.
	OpIndex
	// OpLookup, LaneRead: search the log below Off for Key. Result.Bytes are the matches that
	// end at or below Confirm, in log order; Result.Offset is as for OpIndex.
	OpLookup
	// OpScrub, LaneRead: verify about Max log bytes from Off, below Dispatched, and repair what
	// is derived from them. Result.Offset is where to go on.
	OpScrub
	// OpCopy, LaneRead: the valid records that begin in the Max bytes from Off, in one segment.
	// Result.Bytes has those in front of damage too. If Dispatched lies behind Off, it has only the first
	// valid record between the two that is no placeholder, even behind damage.
	OpCopy
	// OpVerify, LaneRead: OpCopy with Result.Digest, for an Off at which no record may begin.
	// If it lies inside a valid one, the error is a ForkError.
	OpVerify
	// OpRepair, LaneMeta: Blob is another replica's log from Off. Its records that begin below
	// Dispatched replace damaged ones, durably; Result.Offset counts them.
	OpRepair
	// OpSkip, LaneRead: Result.Skip is the plan for the damage at Off, and Result.Entries what it
	// gives up. With a reason in Name, on LaneMeta, it carries out Skip or else a new plan, durably.
	OpSkip
	// OpReopen, LaneMeta: recover again after Recovered.Hole. Name is a Reopen. No other
	// operation may be under way.
	OpReopen
	// OpRecreate, LaneMeta: give the segment at Off, whose file was removed, a file of zeros for repairs to fill.
	OpRecreate
	// OpDropGap, LaneMeta: forget, durably, that segments are missing in front of the log.
	OpDropGap
)

// Op is one blocking operation, issued by a machine and performed by its host
// through Store.Do. Everything in it is immutable until its Result is delivered.
type Op struct {
	ID   uint64 // unique in one life of the machine, ascending
	Lane Lane
	Kind OpKind
	// Plain, OpAppend: some record in Data has no property CRC; another broker wrote it, or
	// enabledAppendPropCRC is off.
	Plain bool
	// Sync, OpAppend: sync after the write, as by an OpSync. The machine has no other sync
	// under way.
	Sync bool
	// RaiseFloor, OpSync and OpAppend with Sync: also record the synced end as the durable floor, unless
	// the disk is too full for that. A record ends there, and no cut is under way.
	RaiseFloor bool
	// WholePages, OpRepair: unreadable bytes that share a page with the copy become zeros. That breaks
	// the claim of a crashed store that waits at a hole, if the page reaches beyond the floor.
	WholePages bool
	// Salvaged: OpCopy returns the record that a cut has kept from Off, if any, and further ones within Max behind it.
	// OpRepair takes them as far as this log shows that they are its own, and otherwise fails with ErrInvalid.
	Salvaged bool
	// FindRemoved, OpUsage: also list the segments whose files have gone, and close those that end at or below Off.
	FindRemoved bool
	Gen         uint32 // bumped by truncation and role changes; a result of an older generation is stale

	Off        ha.LogOffset
	Data       [][]byte
	Max        int
	Entries    []QueueEntry
	Pull       PullArgs
	Key        *KeyQuery
	Skip       *SkipPlan
	Name       string
	Blob       []byte
	Confirm    ha.LogOffset
	Dispatched ha.LogOffset
	WallMillis int64
	Raft       any // raft store work of LaneRaft, see raftstore
}

// Result is the outcome of an Op.
type Result struct {
	Op  Op
	Err error
	// Bytes: OpRead log bytes; OpPull stored records, whole.
	Bytes []byte
	// Records: OpLoadMeta, one stored record each.
	Records [][]byte
	// Entries: OpEntries and OpJavaPending.
	Entries []QueueEntry
	// Pull outcome.
	Pull PullResult
	// Offset: OpSeek queue offset; OpExpire new minimum log offset.
	Offset int64
	// Queues: OpTruncate and OpExpire, the bounds of all queues afterwards, as in
	// Recovered.
	Queues []QueueBounds
	Raft   any
	// Usage: OpUsage.
	Usage vfs.Usage
	// Removed: OpUsage with FindRemoved, ascending.
	Removed []ha.LogOffset
	// Unlinked: OpAppend, OpSync and OpUsage. The file of the log's newest segment has been removed since the store was opened.
	Unlinked bool
	// Location: OpUsage, also if it fails. Whether a restart would open the same store.
	Location vfs.Location
	// More: OpCheckpoint has written or synced a part of the consume queues; the next one goes on.
	// After OpIndex and OpLookup, the key index has files that a further OpIndex would merge.
	More bool
	// Key: OpLookup, unless it failed.
	Key *KeyResult
	// Skip: OpSkip.
	Skip *SkipPlan
	// Scrub: OpScrub.
	Scrub *ScrubResult
	// Digest: OpVerify, and OpScrub unless it failed.
	Digest Digest
	// Salvaged: OpTruncate and OpReset, if they cut messages.
	Salvaged *Salvaged
	// Damage: OpRepair, if the record behind the copy is damaged too.
	Damage *DamageError
	// Readable: OpRepair of an open store, if it wrote records: up to where the log was read back from Op.Off.
	Readable ha.LogOffset
	// Recovered: OpReopen.
	Recovered *Recovered
}

// Doer performs operations: a broker's Store, or a controller's raft store.
type Doer interface {
	// Do performs r.Op and fills in its outcome, which is empty before.
	Do(r *Result)
}

// Do performs one operation in d.
func Do(d Doer, op Op) Result {
	r := Result{Op: op}
	d.Do(&r)
	return r
}

// Identity is who a store belongs to and which life this is (P1).
type Identity struct {
	Cluster string
	Group   string // RocketMQ's brokerName
	Broker  ha.BrokerID
	Store   ha.StoreID
	Boot    ha.Boot
	Nonce   uint64 // drawn at each start; tells a cloned or rolled-back store
}

// Recovered is what opening a store found out and made true: everything in
// [Min, End) was verified, rewritten where needed and is durable (P5a).
type Recovered struct {
	Identity     Identity
	Min, End     ha.LogOffset
	Confirm      ha.LogOffset // persisted confirm, a lower bound
	Epochs       ha.Epochs    // derived from barrier and metadata records; the epoch file fills in foreign epochs (P9)
	HighestEpoch ha.MasterEpoch
	Told         Told
	Log          ha.StoreID // whose log this is: the store in which it began; "" when nothing says
	Clean        bool       // the last stop was clean
	Claim        ha.Claim   // does this store still hold all it acknowledged? (P1)
	Broken       string     // why it may not; "" when the claim holds
	ClassicRole  ClassicRole
	Suspect      string // why the store is not promotable; "" when it is fine
	Damage       Probe  // a read that failed before this start; "" for none
	TornBytes    int64  // bytes of an incomplete last write that were cut
	Queues       []QueueBounds
	Meta         [][]byte // records of MetaTopic from the newest complete checkpoint on
	LastBarrier  []byte   // newest barrier record, nil when there is none
	// Config holds the JSON tables under config/ that another broker wrote: it went on in
	// this store, or the store was its own (M2, M10). ConfigEpoch is the last epoch of the
	// log when they were found.
	Config      []ConfigFile
	ConfigEpoch ha.MasterEpoch
	// SlaveHint is the content of NameSlaveHint, unchecked. It is nil if the file is missing or unreadable.
	SlaveHint []byte
	// Hints are zero if the store has none.
	Hints Hints
	// Pending counts the messages that a Java broker had yet to deliver.
	Pending Pending
	// Raft is nil unless Options.RaftMember is set.
	Raft *RaftLog
	// Hole is nil unless Options.Repair is set. With a Hole nothing was recovered yet, and only
	// the owner in Identity, Min, End, Gap, Confirm, Epochs, HighestEpoch, Log and Repair are filled in.
	Hole *Hole
	// Gap is the number of bytes that are missing in front of Min although retention has not removed them.
	Gap ha.LogOffset
	// OutsideGap lists the queues that are known to have had no message there.
	OutsideGap []QueueBounds
	// EpochFileOutdated says that NameEpochFile lists an epoch that the log does not have, or lacks its last one.
	EpochFileOutdated bool
	// Passed are the damaged messages that ReopenPassing has left in the log.
	Passed   []QueueEntry
	Repair   RepairState
	Salvaged *Salvaged // what recovery has cut
	// NewID says that no file named the store, so it was given an id.
	NewID bool
	// BrokerIDDamaged says that damage, and no operator, has taken the broker id.
	BrokerIDDamaged bool
	// BrokerIDUnproven says that no file with a checksum has the broker id, so it may be wrong.
	// That holds until NameIdentity is saved again.
	BrokerIDUnproven bool
	// SetAside describes each small file that was damaged and now counts as missing.
	SetAside []string
	// UnopenedQueues counts the queues with synced entries whose files recovery has left alone.
	UnopenedQueues int
	// UnwrittenQueues counts those whose newest entries are in memory. OpCheckpoint writes them.
	UnwrittenQueues int
}
