package storage

import "lockstep/storage/internal/storefs"

// Errors that callers tell apart with errors.Is. Every refusal wraps one of them
// with the file, the offset and the remedy.
var (
	ErrCorrupt        = storefs.ErrCorrupt
	ErrForeignStore   = storefs.ErrForeignStore
	ErrInUse          = storefs.ErrInUse
	ErrMissingSegment = storefs.ErrMissingSegment
	ErrDiskFull       = storefs.ErrDiskFull
	ErrFailed         = storefs.ErrFailed
	ErrReadOnly       = storefs.ErrReadOnly
	ErrRange          = storefs.ErrRange
	ErrStale          = storefs.ErrStale
	ErrInvalid        = storefs.ErrInvalid
)

// DamageError says where damaged bytes are. It matches ErrCorrupt.
type DamageError = storefs.DamageError

// Names that OpSave accepts. An empty Blob removes the file where that is said;
// elsewhere it leaves an empty file.
const (
	NameTopicTable   = storefs.NameTopicTable
	NameGroupTable   = storefs.NameGroupTable
	NameOffsetTable  = storefs.NameOffsetTable
	NameEpochFile    = storefs.NameEpochFile
	NameIdentity     = storefs.NameIdentity
	NameIdentityTemp = storefs.NameIdentityTemp
	NameHighestEpoch = storefs.NameHighestEpoch
	NameReceivedAcks = storefs.NameReceivedAcks
	NameBrokenClaim  = storefs.NameBrokenClaim
)

// NameSlaveHint is the file in which a classic slave keeps what its log cannot tell. The store does not look into it.
const NameSlaveHint = storefs.DirLockstep + "/slave"

// NameClassicRole is the file that holds a store's ClassicRole.
const NameClassicRole = storefs.NameClassicRole

// NameRaftVote is a DLedger broker's Raft state; its blob comes from EncodeRaftVote.
const NameRaftVote = storefs.NameRaftVote

// NameDamage records a read that failed, so that the next start tries it again. Its
// blob comes from EncodeDamage; an empty Blob removes it.
const NameDamage = storefs.NameDamage
