package state

import (
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node/controller/internal/group"
)

// Check asserts that the tables are in order, and each record whole.
func (s *State) Check() {
	s.Lineage.check()
	for i := range s.Groups {
		s.Groups[i].Check()
		invariant.That(i == 0 || group.CompareKeys(s.Groups[i-1].Key, s.Groups[i].Key) < 0, "groups out of order")
	}
	for i := 1; i < len(s.Voters); i++ {
		invariant.That(s.Voters[i-1].RaftID < s.Voters[i].RaftID, "voters out of order")
	}
	for i := 1; i < len(s.Registers); i++ {
		invariant.That(s.Registers[i-1].Name < s.Registers[i].Name, "registers out of order")
	}
}

// ApplyAudited is Apply, and asserts how a command may change the records.
func (s *State) ApplyAudited(c Command) Outcome {
	was := s.Clone()
	out := s.Apply(c)
	invariant.That(s.Level >= was.Level, "the controllers' level falls from %d to %d", was.Level, s.Level)
	for i := range was.Groups {
		old := &was.Groups[i]
		if r := s.Group(old.Key); r != nil {
			r.Check()
			r.CheckMembers()
			r.CheckChange(old)
			was.checkBoots(old, r)
			invariant.That(out.OK() || r.Epoch == old.Epoch && r.SetEpoch == old.SetEpoch, "%s: a refused command has changed the record: %s", r.Key, out.Remark)
		}
	}
	return out
}

// checkBoots asserts that a command forgets no boot number of a member (P1).
func (s *State) checkBoots(was, is *group.Record) {
	if s.Level < feature.UniqueBoots {
		return
	}
	for i := range was.Members {
		old := &was.Members[i]
		if m := is.Member(old.ID); m != nil && old.BootFloor < ha.MaxBoot {
			invariant.That(m.BootFloor >= old.BootFloor, "%s: the boots of member %d fall from %d to %d", is.Key, m.ID, old.BootFloor, m.BootFloor)
		}
	}
}
