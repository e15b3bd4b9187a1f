package state

import (
	"cmp"
	"slices"
	"strings"

	"lockstep/internal/ha"
	"lockstep/node/controller/internal/codec"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// ApplyID asks for a broker id (code 1013). It is idempotent: the check code
// tells a repeated application from a second broker that wants the same id, so a
// lost answer burns no id.
type ApplyID struct {
	Key       group.Key
	ID        ha.BrokerID
	CheckCode string // "address;timestamp"
}

func (c *ApplyID) kind() commandKind { return kindApplyID }

func (c *ApplyID) put(w *writer) {
	w.key(c.Key)
	w.Int(int64(c.ID))
	w.Text(c.CheckCode)
}

func readApplyID(r *reader) *ApplyID {
	return &ApplyID{Key: r.key(), ID: ha.BrokerID(r.Int()), CheckCode: r.Text()}
}

func (c *ApplyID) apply(s *State) Outcome {
	rec := s.Group(c.Key)
	if rec != nil {
		if m := rec.Member(c.ID); m != nil && m.CheckCode == c.CheckCode {
			return Outcome{} // the answer of the first application was lost
		}
	}
	if out := c.room(s, rec); !out.OK() {
		return out
	}
	if rec == nil {
		// Java accepts only id 1 for a new group. Any free id is right here: after the
		// controllers lost their data the brokers still hold their ids (P17).
		rec = s.create(c.Key)
	}
	addr, _, _ := strings.Cut(c.CheckCode, ";")
	at, _ := slices.BinarySearchFunc(rec.Members, c.ID, func(m group.Member, id ha.BrokerID) int { return cmp.Compare(m.ID, id) })
	rec.Members = slices.Insert(rec.Members, at, group.Member{ID: c.ID, Addr: addr, CheckCode: c.CheckCode})
	rec.NextID = max(rec.NextID, c.ID+1)
	return Outcome{}
}

// room refuses an id that is taken, impossible or one too many.
func (c *ApplyID) room(s *State, rec *group.Record) Outcome {
	total := 0
	for i := range s.Groups {
		total += len(s.Groups[i].Members)
	}
	switch {
	case c.ID < 1 || c.ID > group.MaxBrokerID:
		return refused(wire.CodeBrokerIDInvalid, "broker id %d: ids are 1 to %d", c.ID, group.MaxBrokerID)
	case rec != nil && rec.Member(c.ID) != nil:
		return refused(wire.CodeBrokerIDInvalid, "broker id %d of %s is taken by %s", c.ID, c.Key, rec.Member(c.ID).Addr)
	case rec != nil && len(rec.Members) >= codec.MaxMembers:
		return refused(wire.CodeBrokerIDInvalid, "%s has %d members already, the limit", c.Key, codec.MaxMembers)
	case rec == nil && len(s.Groups) >= codec.MaxGroups:
		return refused(wire.CodeBrokerIDInvalid, "there are %d broker groups already, the limit", codec.MaxGroups)
	case total >= codec.MaxBrokers:
		return refused(wire.CodeBrokerIDInvalid, "there are %d brokers already, the limit", codec.MaxBrokers)
	}
	return Outcome{}
}
