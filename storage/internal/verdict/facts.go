package verdict

import "lockstep/internal/ha"

// State is what a survey has found of a file. No state means "outdated", because only a second file shows that.
type State uint8

// The states.
const (
	Missing State = iota
	Good
	// Damaged is a file that fails its check.
	Damaged
	// Unreadable is a file whose read has failed. Only a write can show whether the file or the disk is at fault.
	Unreadable
)

// File is a small file. Value is zero unless the file is Good.
type File[T any] struct {
	State State
	Value T
}

// Exists reports whether the file is there, in any state.
func (f File[T]) Exists() bool { return f.State != Missing }

// Good reports whether Value counts.
func (f File[T]) Good() bool { return f.State == Good }

// Facts is all that a start knows before it reads the log.
type Facts struct {
	Setup   Setup
	Earlier Earlier

	Store          File[StoreFile]
	Boot           File[BootFile]
	BrokerIdentity File[BrokerIdentity]
	Clean          File[CleanMark]
	Floor          File[Floor]
	Queues         File[QueueList]
	Epoch          File[HighestEpoch]
	Vote           File[Vote]
	Checkpoint     File[Checkpoint]
	EpochList      File[ha.Epochs]
	EpochBackup    File[ha.Epochs]

	// BrokenClaim and Suspect are the texts of those marks, or "" without them.
	BrokenClaim, Suspect string
	// Rebuilding says that a reset has left BrokenClaim.
	Rebuilding bool
	// Abort and ReceivedAcks say that those marks exist.
	Abort, ReceivedAcks bool
	// ClassicMaster says that the store last ran as a classic master, and HasPeers that it knows other replicas.
	ClassicMaster, HasPeers bool
	// RocketMQBackup says that the backup of the offset table exists, which only RocketMQ writes.
	RocketMQBackup bool
	// StoreFileAside says that a start has set a damaged store file aside.
	StoreFileAside bool
	// SystemQueues says that the queue of the barriers or of the metadata exists. A log that was copied after retention may
	// have no barrier.
	SystemQueues bool
	// NoData says that there is no record, queue or table. That may read a whole segment, so it is surveyed only beside
	// an identity file, and without a store file.
	NoData bool
}

// Setup is the part of the broker's configuration that a verdict depends on.
type Setup struct {
	Cluster, Group string
	SegmentBytes   int64
	QueueSyncBytes int64
	// Repair says that the broker fetches damaged records from other replicas.
	Repair  bool
	DLedger bool
}

// Earlier is what this start has found or done so far, and what the files no longer show.
type Earlier struct {
	// Origin was decided before any file was set aside.
	Origin Origin
	// FilesSetAside says that a damaged file was set aside.
	FilesSetAside bool
	// Cut says that a cut at CutAt was finished. The clean-stop mark then still names the store, but vouches for nothing.
	Cut   bool
	CutAt ha.LogOffset
	// GapLeft says that the broker has chosen to run without its missing oldest segments.
	GapLeft bool
	// Begin is where the log begins, now that what lay in front has expired, was cut or was given up.
	Begin ha.LogOffset
	// WrongBytes says that the log had readable damage. Zeros at its end then do not show that nothing follows.
	WrongBytes bool
}

// StoreFile is lockstep/store.
type StoreFile struct {
	ID             ha.StoreID
	Cluster, Group string
	SegmentBytes   int64
}

// BootFile is lockstep/boot. Its ids are zero if it has no copy of them, as in the first release.
type BootFile struct {
	Number ha.Boot
	Store  ha.StoreID
	Broker ha.BrokerID
}

// BrokerIdentity is brokerIdentity.
type BrokerIdentity struct {
	Cluster, Group string
	ID             ha.BrokerID
}

// CleanMark is lockstep/clean.
type CleanMark struct {
	Store ha.StoreID
	Boot  ha.Boot
	End   ha.LogOffset
}

// Floor is lockstep/floor. The log begins at Begin or earlier. It was synced up to Durable, and its queues up to Dispatched.
type Floor struct {
	Begin, Durable, Confirm, Dispatched ha.LogOffset
}

// QueueList is lockstep/queues. It has the queues' bounds for the log from Begin to Dispatched.
type QueueList struct {
	Begin, Dispatched ha.LogOffset
}

// HighestEpoch is lockstep/epoch.
type HighestEpoch struct {
	// ReceivedBoot is the boot that has written received-acks and not stopped cleanly, or 0.
	ReceivedBoot ha.Boot
}

// Vote is lockstep/vote.
type Vote struct {
	// HasFloor says that the member has noted an entry beyond which it has lost nothing, as when it discards its log.
	// It acknowledges nothing beyond that entry until it is intact again.
	HasFloor bool
}

// Checkpoint is RocketMQ's checkpoint.
type Checkpoint struct {
	// Flushed is the durable offset if Lockstep wrote the file, and means something else if RocketMQ did.
	// It is 0 if a write has torn it.
	Flushed ha.LogOffset
}

// Segments describes the log's files, after each gap between them has got an empty file.
type Segments struct {
	// Bases has the first offset of each file.
	Bases []ha.LogOffset
	// First and End are the range of the files. Both are 0 without any.
	First, End ha.LogOffset
	// FirstIsBlank says that no record begins the first file. It is read only if that lies behind the floor.
	FirstIsBlank bool
}

// Scan is what the scan of the log's end has found.
type Scan struct {
	// First and FilesEnd are the range of the log's files.
	First, FilesEnd ha.LogOffset
	// Begin and Durable are those of the extent. For RocketMQ's store, Durable is guessed from its queues or its checkpoint.
	Begin, Durable ha.LogOffset
	// End is behind the last valid record, and Last behind the last byte that is not zero.
	End, Last ha.LogOffset
	// Later is the first valid record behind a bad one, or -1.
	Later ha.LogOffset
	// Problem says what is wrong at End, or is "".
	Problem string
	// Doubtful says that the bytes from End to Last are not what a torn write leaves.
	Doubtful bool
	// Damaged says that they must not be cut: they lie below Durable, are too many to salvage, or cannot be read.
	Damaged bool
	// Unread says that a read has failed, so the log may reach beyond Last.
	Unread bool
	// InShortFile says that End lies in a file that is short or was missing. The last file counts only if no crash can have left it so.
	InShortFile bool
	// Visited says that another broker has written behind our last run.
	Visited bool
}

// cleanMark reports a clean-stop mark that no cut has overtaken.
func (f *Facts) cleanMark() bool { return f.Clean.Good() && !f.Earlier.Cut }

// voteBoundsLoss reports a DLedger member for which an empty log is no further loss.
func (f *Facts) voteBoundsLoss() bool { return f.Setup.DLedger && f.Vote.Value.HasFloor }
