package storefs

import (
	"strconv"
	"strings"
)

// Files and directories of a store, relative to its root. The first group is
// native; the second is Lockstep's own and absent on a store that a Java broker
// wrote.
const (
	DirCommitLog     = "commitlog"
	DirConsumeQueue  = "consumequeue"
	DirConfig        = "config"
	NameLock         = "lock"
	NameAbort        = "abort"
	NameCheckpoint   = "checkpoint"
	NameEpochBackup  = NameEpochFile + ".bak"
	DirLockstep      = "lockstep"
	NameStore        = DirLockstep + "/store"
	NameBoot         = DirLockstep + "/boot"
	NameFloor        = DirLockstep + "/floor"
	NameCut          = DirLockstep + "/cut"
	NameClean        = DirLockstep + "/clean"
	NameSuspect      = DirLockstep + "/suspect"
	segmentNameWidth = 20
)

// Names that OpSave accepts. An empty Blob removes the file where that is said;
// elsewhere it leaves an empty file.
const (
	// NameTopicTable, NameGroupTable and NameOffsetTable are the JSON tables that a Java
	// broker reads at its start (M10).
	NameTopicTable  = DirConfig + "/topics.json"
	NameGroupTable  = DirConfig + "/subscriptionGroup.json"
	NameOffsetTable = DirConfig + "/consumerOffset.json"
	// NameEpochFile is the native epoch file; its blob comes from EncodeEpochFile.
	// The old content is kept as ".bak".
	NameEpochFile = "epochFileCheckpoint"
	// NameIdentity is the native broker identity; its blob comes from EncodeIdentity.
	NameIdentity = "brokerIdentity"
	// NameIdentityTemp is the identity while the controller has not confirmed it; an
	// empty Blob removes it.
	NameIdentityTemp = "brokerIdentity-temp"
	// NameHighestEpoch is the highest master epoch ever seen, and which log this store
	// copies; its blob comes from EncodeHighestEpoch. From EncodeTold, it also holds
	// what the controllers have told this broker.
	NameHighestEpoch = DirLockstep + "/epoch"
	// NameReceivedAcks is the flag that this life may acknowledge bytes it has only
	// received. It must be durable before the first such acknowledgement (rule P1);
	// a clean stop, or an empty Blob, removes it.
	NameReceivedAcks = DirLockstep + "/received-acks"
	// NameBrokenClaim is the mark that this store may miss what it acknowledged. Open
	// sets it; the broker saves it with an empty Blob (removing it) once this incarnation
	// has passed the join test and the set that names it is committed (rule P2), or
	// once it was elected all the same (rule P16).
	NameBrokenClaim = DirLockstep + "/claim-broken"
)

// SegmentName is the native name of a file that starts at the given offset.
func SegmentName(dir string, base int64) string {
	var room [segmentNameWidth]byte
	digits := strconv.AppendInt(room[:0], base, 10)
	return dir + "/" + strings.Repeat("0", segmentNameWidth-len(digits)) + string(digits)
}

// ParseSegmentName reads a 20-digit file name.
func ParseSegmentName(name string) (base int64, ok bool) {
	if len(name) != segmentNameWidth {
		return 0, false
	}
	for i := range len(name) {
		if name[i] < '0' || name[i] > '9' {
			return 0, false
		}
	}
	base, err := strconv.ParseInt(name, 10, 64)
	return base, err == nil
}

// NameClassicRole is the file that holds a store's ClassicRole.
const NameClassicRole = DirLockstep + "/classic"

// NameRaftVote is a DLedger broker's Raft state; its blob comes from EncodeRaftVote.
const NameRaftVote = DirLockstep + "/vote"

// NameDamage records a read that failed, so that the next start tries it again. Its
// blob comes from EncodeDamage; an empty Blob removes it.
const NameDamage = DirLockstep + "/damage"

// NameRepairState holds what a broker remembers for repairs.
const NameRepairState = DirLockstep + "/repair"
