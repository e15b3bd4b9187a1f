package storage

import (
	"errors"
	"strconv"

	"lockstep/internal/ha"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/vfs"
)

// RaftVote is what a Raft member keeps beside its log.
type RaftVote struct {
	Term ha.MasterEpoch
	For  ha.BrokerID // 0: nobody
	// Intact says that the store holds every vote and entry that this member acknowledged.
	Intact bool
	// FloorTerm and FloorIndex name the last entry of a log that the member has discarded, until it is
	// Intact again. Nothing else is missing then.
	FloorTerm  ha.MasterEpoch
	FloorIndex RaftIndex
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
	lines := []sidefile.Line{sidefile.FieldInt("term", int64(v.Term)), sidefile.FieldInt("for", int64(v.For)), sidefile.Field("intact", strconv.FormatBool(v.Intact))}
	if v.FloorTerm != 0 {
		lines = append(lines, sidefile.FieldInt("floor-term", int64(v.FloorTerm)), sidefile.FieldInt("floor-index", int64(v.FloorIndex)))
	}
	return sidefile.Encode("vote", lines...)
}

// readRaftVote returns a vote that is not Intact if the file is missing or unreadable.
func readRaftVote(fsys vfs.FS) RaftVote {
	s, _, err := sidefile.Read(fsys, NameRaftVote, "vote")
	term, termErr := s.Number("term")
	id, idErr := s.Number("for")
	if errors.Join(err, termErr, idErr) != nil || term > int64(ha.MaxEpoch) {
		return RaftVote{}
	}
	v := RaftVote{Term: ha.MasterEpoch(term), For: ha.BrokerID(id), Intact: s.Get("intact") == "true"}
	floorTerm, termErr := s.Number("floor-term")
	floorIndex, indexErr := s.Number("floor-index")
	if termErr == nil && indexErr == nil && floorTerm <= int64(ha.MaxEpoch) {
		v.FloorTerm, v.FloorIndex = ha.MasterEpoch(floorTerm), RaftIndex(floorIndex)
	}
	return v
}

// recoverRaft fills in rec.Raft.
func (s *Store) recoverRaft(rec *Recovered) error {
	rec.Raft = &RaftLog{Vote: readRaftVote(s.fsys)}
	return s.puller.Repairing(func() (err error) {
		rec.Raft.Entries, err = sysrecord.RaftEntries(s.puller, rec.Min, rec.Confirm, rec.End)
		return err
	})
}
