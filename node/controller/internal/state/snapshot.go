package state

import (
	"fmt"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/controller/internal/codec"
	"lockstep/node/controller/internal/group"
)

// The first byte of an encoded State. A later version must keep reading the earlier
// ones. Registers came with the second, which is written only when there are some:
// a build that does not know them reads everything else. Above the base feature level
// the version is stateOfRegisters plus the level.
const (
	stateVersion     = 1
	stateOfRegisters = 2
)

// Encode lays the state out for a snapshot: equal states give equal bytes.
func (s *State) Encode() []byte {
	w := newWriter(stateVersion)
	if len(s.Registers) > 0 || s.Level > feature.Base {
		w.Buf[0] = stateOfRegisters + byte(s.Level)
	}
	w.Text(s.Cluster)
	w.Uint64(uint64(len(s.Voters)))
	for _, v := range s.Voters {
		w.Uint64(v.RaftID)
		w.Text(v.Node)
		w.Text(string(v.Store))
	}
	w.Uint64(uint64(len(s.Groups)))
	for i := range s.Groups {
		w.record(&s.Groups[i], s.Level)
	}
	w.Uint64(uint64(len(s.Tombs)))
	for _, t := range s.Tombs {
		w.key(t.Key)
		w.Int(int64(t.Epoch))
		w.Int(int64(t.SetEpoch))
	}
	if w.Buf[0] >= stateOfRegisters {
		w.Uint64(uint64(len(s.Registers)))
		for _, x := range s.Registers {
			w.Text(x.Name)
			w.Text(x.Value)
		}
	}
	if s.Level >= feature.Operations {
		w.operations(s)
	}
	if s.Level >= feature.Lineage {
		w.lineage(s.Lineage)
	}
	return w.Buf
}

func (w *writer) operations(s *State) {
	w.Uint64(uint64(len(s.Audit)))
	for i := range s.Audit {
		w.auditRecord(&s.Audit[i])
	}
	w.settings(s.Settings)
	w.Uint64(uint64(len(s.Added)))
	for _, p := range s.Added {
		w.peer(p)
	}
	w.Uint64(uint64(len(s.Removed)))
	for _, id := range s.Removed {
		w.Uint64(id)
	}
	w.Bool(s.Recovered)
}

func (r *reader) operations(s *State) {
	for range r.Count(2 * maxAudit) {
		s.Audit = append(s.Audit, r.auditRecord())
	}
	s.Settings = r.settings()
	for range r.Count(codec.MaxControllers) {
		s.Added = append(s.Added, r.peer())
	}
	for range r.Count(LifeStep) {
		s.Removed = append(s.Removed, r.Uint64())
	}
	s.Recovered = r.Bool()
}

func (w *writer) record(r *group.Record, level feature.Level) {
	w.key(r.Key)
	w.Int(int64(r.NextID))
	w.Int(int64(r.Master))
	w.Member(r.MasterAt)
	w.Int(int64(r.Epoch))
	w.Int(int64(r.SetEpoch))
	w.IDs(r.Set)
	w.IDs(r.Retained)
	w.Int(int64(r.MinInSync))
	w.Int(int64(r.Floor))
	w.Int(int64(r.Highest))
	w.Bool(r.Lost)
	w.Bool(r.Unclean)
	w.Bool(r.Gated)
	if level >= feature.GroupLevels {
		w.Uint64(uint64(r.Level))
	}
	if level >= feature.AckPolicy {
		w.Int(int64(r.Policy))
		w.Int(int64(r.MayLack))
	}
	if level >= feature.ReplicaLease {
		w.Bool(r.ReplicaLease)
	}
	if level >= feature.LostEntries {
		w.Bool(r.Doubted)
	}
	w.Uint64(uint64(len(r.Members)))
	for i := range r.Members {
		w.memberRow(&r.Members[i])
	}
}

func (w *writer) memberRow(m *group.Member) {
	w.Member(m.Incarnation())
	w.Text(m.Addr)
	w.Text(m.HAAddr)
	w.Text(m.CheckCode)
	w.Bool(m.Registered)
	w.Fixed(m.Nonce)
	w.Uint64(uint64(m.BootFloor))
	w.Bool(m.Reused)
	w.Byte(byte(m.Claim))
	w.Byte(byte(m.Class))
	w.Bool(m.Learner)
	w.Int(int64(m.Replicas))
	w.Int(int64(m.MinInSync))
	w.Int(int64(m.LastEpoch))
	w.Int(int64(m.End))
	w.Int(int64(m.Highest))
	w.Int(int64(m.Priority))
	w.Bool(m.Electable)
	w.Text(m.Why)
	w.Text(string(m.SetStore))
}

// DecodeState is the inverse of encode.
func DecodeState(b []byte) (State, error) {
	r := newReader(b)
	version := r.Byte()
	r.level = feature.Level(max(version, stateOfRegisters) - stateOfRegisters)
	if r.Err == nil && (version < stateVersion || r.level > feature.Supported) {
		return State{}, fmt.Errorf("controller state has version %d, this build reads up to %d", version, stateOfRegisters+feature.Supported)
	}
	s := State{Cluster: r.Text(), Level: r.level}
	for range r.Count(codec.MaxControllers) {
		s.Voters = append(s.Voters, Voter{r.Uint64(), r.Text(), ha.StoreID(r.Text())})
	}
	for range r.Count(codec.MaxGroups) {
		rec := r.record()
		if n := len(s.Groups); n > 0 && group.CompareKeys(s.Groups[n-1].Key, rec.Key) >= 0 {
			r.Fail()
		}
		s.Groups = append(s.Groups, rec)
		if r.Err != nil {
			break
		}
	}
	for range r.Count(codec.MaxGroups) {
		s.Tombs = append(s.Tombs, Tombstone{r.key(), ha.MasterEpoch(r.Int32()), ha.SetEpoch(r.Int32())})
	}
	if version >= stateOfRegisters {
		s.Registers = r.registers()
	}
	if r.level >= feature.Operations {
		r.operations(&s)
	}
	if r.level >= feature.Lineage {
		s.Lineage = r.lineage()
	}
	if err := r.End("controller state"); err != nil {
		return State{}, err
	}
	for i := range s.Groups {
		if flaw := s.Groups[i].Flaw(); flaw != "" {
			return State{}, fmt.Errorf("controller state: %s: %s", s.Groups[i].Key, flaw)
		}
	}
	return s, nil
}

func (r *reader) registers() (out []Register) {
	for range r.Count(maxRegisters) {
		x := Register{r.Text(), r.Text()}
		if n := len(out); n > 0 && out[n-1].Name >= x.Name {
			r.Fail()
		}
		out = append(out, x)
	}
	if len(out) == 0 && r.level == feature.Base {
		r.Fail() // without registers the first version is written
	}
	return out
}

func (r *reader) record() group.Record {
	rec := group.Record{
		Key: r.key(), NextID: ha.BrokerID(r.Int()), Master: ha.BrokerID(r.Int()), MasterAt: r.Member(),
		Epoch: ha.MasterEpoch(r.Int32()), SetEpoch: ha.SetEpoch(r.Int32()), Set: r.IDs(), Retained: r.IDs(),
		MinInSync: r.Int32(), Floor: ha.LogOffset(r.Int()), Highest: ha.MasterEpoch(r.Int32()),
		Lost: r.Bool(), Unclean: r.Bool(), Gated: r.Bool(),
	}
	if r.level >= feature.GroupLevels {
		rec.Level = feature.Level(r.Uint32())
	}
	if r.level >= feature.AckPolicy {
		rec.Policy, rec.MayLack = ha.AckPolicy(r.Int32()), r.Int32()
	}
	if r.level >= feature.ReplicaLease {
		rec.ReplicaLease = r.Bool()
	}
	if r.level >= feature.LostEntries {
		rec.Doubted = r.Bool()
	}
	for range r.Count(codec.MaxMembers) {
		m := r.memberRow()
		if n := len(rec.Members); n > 0 && rec.Members[n-1].ID >= m.ID {
			r.Fail()
		}
		if r.Err != nil {
			break
		}
		rec.Members = append(rec.Members, m)
	}
	return rec
}

func (r *reader) memberRow() group.Member {
	inc := r.Member()
	m := group.Member{
		ID: inc.Broker, Store: inc.Store, Boot: inc.Boot, Addr: r.Text(), HAAddr: r.Text(), CheckCode: r.Text(),
		Registered: r.Bool(), Nonce: r.Fixed(), BootFloor: ha.Boot(r.Uint32()), Reused: r.Bool(),
		Claim: ha.Claim(r.Enum(byte(ha.ClaimBroken))), Class: ha.AckClass(r.Enum(byte(ha.ClassDurable))), Learner: r.Bool(),
		Replicas: r.Int32(), MinInSync: r.Int32(), LastEpoch: ha.MasterEpoch(r.Int32()), End: ha.LogOffset(r.Int()),
		Highest: ha.MasterEpoch(r.Int32()), Priority: r.Int32(), Electable: r.Bool(), Why: r.Text(),
		SetStore: ha.StoreID(r.Text()),
	}
	return m
}
