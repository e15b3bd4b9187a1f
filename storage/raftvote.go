package storage

import (
	"errors"
	"math"
	"strconv"

	"lockstep/internal/ha"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/survey"
	"lockstep/storage/internal/sysrecord"
)

// RaftGenerations numbers the newest store of each member of a DLedger group, in the order of their ids.
// A store that takes another's place gets the next number.
type RaftGenerations [maxRaftMembers]uint32

const maxRaftMembers = 9

// RaftVote is what a Raft member keeps beside its log.
type RaftVote struct {
	Term ha.MasterEpoch
	For  ha.BrokerID // 0: nobody
	// Intact says that the store holds every vote and entry that this member acknowledged.
	Intact bool
	// FloorTerm and FloorIndex name an entry beyond which the member has lost nothing, until it is Intact again.
	FloorTerm  ha.MasterEpoch
	FloorIndex RaftIndex
	// Discarded says that the member was Intact until it discarded its log, whose last entry OwnTerm and OwnIndex name.
	// Only a rollback can have made it promise more.
	Discarded bool
	OwnTerm   ha.MasterEpoch
	OwnIndex  RaftIndex
	// Founding says that the member has found every other one empty, and so has promised nothing yet.
	Founding bool
	// Generations has this store's own number, and the newest that it has heard of the others.
	Generations RaftGenerations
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
	lines := []sidefile.Line{
		sidefile.FieldInt("term", int64(v.Term)), sidefile.FieldInt("for", int64(v.For)), sidefile.Field(survey.KeyIntact, strconv.FormatBool(v.Intact)),
	}
	if v.FloorTerm != 0 {
		lines = append(lines, sidefile.FieldInt(survey.KeyFloorTerm, int64(v.FloorTerm)), sidefile.FieldInt("floor-index", int64(v.FloorIndex)))
	}
	if v.Discarded {
		lines = append(lines, sidefile.FieldInt("own-term", int64(v.OwnTerm)), sidefile.FieldInt("own-index", int64(v.OwnIndex)))
	}
	if v.Founding {
		lines = append(lines, sidefile.Field("founding", "true"))
	}
	for i, generation := range v.Generations {
		if generation != 0 {
			lines = append(lines, sidefile.FieldInt(generationKey(i), int64(generation)))
		}
	}
	return sidefile.Encode("vote", lines...)
}

func generationKey(member int) string { return "generation-" + strconv.Itoa(member) }

// raftVoteIn returns a vote that is not Intact if the file is missing or unreadable.
func raftVoteIn(s sidefile.Fields) RaftVote {
	term, termErr := s.Number("term")
	id, idErr := s.Number("for")
	if errors.Join(termErr, idErr) != nil || term > int64(ha.MaxEpoch) {
		return RaftVote{}
	}
	v := RaftVote{Term: ha.MasterEpoch(term), For: ha.BrokerID(id), Intact: s.Get(survey.KeyIntact) == "true"}
	floorTerm, termErr := s.Number(survey.KeyFloorTerm)
	floorIndex, indexErr := s.Number("floor-index")
	if termErr == nil && indexErr == nil && floorTerm <= int64(ha.MaxEpoch) {
		v.FloorTerm, v.FloorIndex = ha.MasterEpoch(floorTerm), RaftIndex(floorIndex)
	}
	ownTerm, termErr := s.Number("own-term")
	ownIndex, indexErr := s.Number("own-index")
	if termErr == nil && indexErr == nil && ownTerm <= int64(ha.MaxEpoch) {
		v.Discarded, v.OwnTerm, v.OwnIndex = true, ha.MasterEpoch(ownTerm), RaftIndex(ownIndex)
	}
	v.Founding = s.Get("founding") == "true"
	for i := range v.Generations { // peers refuse a status with one above MaxInt32
		generation, _ := s.Number(generationKey(i)) // 0 if it is absent
		v.Generations[i] = uint32(min(generation, math.MaxInt32))
	}
	return v
}

// recoverRaft fills in rec.Raft.
func (s *Store) recoverRaft(rec *Recovered, vote RaftVote) error {
	rec.Raft = &RaftLog{Vote: vote}
	return s.puller.Repairing(func() (err error) {
		rec.Raft.Entries, err = sysrecord.RaftEntries(s.puller, rec.Min, rec.Confirm, rec.End)
		return err
	})
}
