package storage

import (
	"errors"
	"strconv"

	"lockstep/internal/ha"
	"lockstep/storage/vfs"
)

// NameRaftVote is a DLedger broker's Raft state; its blob comes from EncodeRaftVote.
const NameRaftVote = dirLockstep + "/vote"

// RaftVote is what a Raft member keeps beside its log.
type RaftVote struct {
	Term ha.MasterEpoch
	For  ha.BrokerID // 0: nobody
	// Intact says that the store holds every vote and entry that this member acknowledged.
	Intact bool
}

// RaftLog is the recovered state of a DLedger broker.
type RaftLog struct {
	Vote RaftVote
	// Entries begins with a committed entry, or with index 0 at the start of the log.
	// Records behind the last entry are a torn one.
	Entries []RaftEntry
}

// EncodeRaftVote returns the blob of NameRaftVote.
func EncodeRaftVote(v RaftVote) []byte {
	return encodeSide("vote", fieldInt("term", int64(v.Term)), fieldInt("for", int64(v.For)), field("intact", strconv.FormatBool(v.Intact)))
}

// readRaftVote returns a vote that is not Intact if the file is missing or unreadable.
func readRaftVote(fsys vfs.FS) RaftVote {
	s, _, err := readSide(fsys, NameRaftVote, "vote")
	term, termErr := s.number("term")
	id, idErr := s.number("for")
	if errors.Join(err, termErr, idErr) != nil || term > int64(ha.MaxEpoch) {
		return RaftVote{}
	}
	return RaftVote{ha.MasterEpoch(term), ha.BrokerID(id), s.get("intact") == "true"}
}

// recoverRaft fills in rec.Raft.
func (s *Store) recoverRaft(rec *Recovered) error {
	rec.Raft = &RaftLog{Vote: readRaftVote(s.fsys)}
	return s.puller.repairing(func() (err error) {
		rec.Raft.Entries, err = s.puller.raftEntries(rec.Min, rec.Confirm, rec.End)
		return err
	})
}
