// Package state is the replicated state of the controllers, with its commands, snapshots and
// backups. It reads no clock and has no effects.
package state

import (
	"fmt"
	"slices"
	"sort"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/group"
	"lockstep/node/wire"
)

// Tombstone keeps the epochs of a group that was cleaned, so that a group of the
// same name starts above them.
type Tombstone struct {
	group.Key
	Epoch    ha.MasterEpoch
	SetEpoch ha.SetEpoch
}

// Voter is a controller as the cluster knows it. Its store is part of its identity: a
// controller that comes back without its store is somebody else and has no vote
// until it is added again (P17).
type Voter struct {
	RaftID uint64
	Node   string // configured id, for example "n0"
	Store  ha.StoreID
}

// State is the replicated state of the controllers: a pure function of the
// commands applied. It is never read with a clock.
type State struct {
	Cluster string  // drawn when the cluster was initialised
	Voters  []Voter // ascending by RaftID
	Groups  []group.Record
	Tombs   []Tombstone
	// Registers are ascending by name.
	Registers []Register
	// Level is the feature level of commands and snapshots.
	Level feature.Level

	Audit     []wire.AuditRecord // oldest first
	Settings  []config.Setting
	Added     []config.Peer // addresses of the voters that an operator added
	Removed   []uint64      // the last member number of each controller id that was removed
	Recovered bool          // the cluster was founded by a recovery
	Lineage   Lineage
}

// find returns the place of k among the groups, and whether it is there.
func (s *State) find(k group.Key) (int, bool) {
	i := sort.Search(len(s.Groups), func(i int) bool { return group.CompareKeys(s.Groups[i].Key, k) >= 0 })
	return i, i < len(s.Groups) && s.Groups[i].Key == k
}

// Group returns the record of k, or nil.
func (s *State) Group(k group.Key) *group.Record {
	i, ok := s.find(k)
	if !ok {
		return nil
	}
	return &s.Groups[i]
}

// Resolve completes a key whose cluster a request left out (Java sends the group
// alone): the only group of that name.
func (s *State) Resolve(k group.Key) (group.Key, error) {
	if k.Cluster != "" {
		return k, nil
	}
	n := 0
	for i := range s.Groups {
		if s.Groups[i].Group == k.Group {
			k.Cluster = s.Groups[i].Cluster
			n++
		}
	}
	if n > 1 {
		return k, fmt.Errorf("broker group %q exists in %d clusters: name the cluster, too (lockstep status takes CLUSTER/GROUP)", k.Group, n)
	}
	return k, nil
}

// create makes the record of a new group, above the epochs of a cleaned one.
func (s *State) create(k group.Key) *group.Record {
	r := group.Record{Key: k, NextID: 1, Master: ha.NoBroker}
	for _, t := range s.Tombs {
		if t.Key == k {
			r.Epoch, r.SetEpoch = t.Epoch, t.SetEpoch
		}
	}
	i, found := s.find(k)
	invariant.That(!found, "group %s created twice", k)
	s.Groups = slices.Insert(s.Groups, i, r)
	return &s.Groups[i]
}

// Voter returns the voter with the raft id.
func (s *State) Voter(id uint64) (Voter, bool) {
	for _, v := range s.Voters {
		if v.RaftID == id {
			return v, true
		}
	}
	return Voter{}, false
}

// VoterOf returns the voter of the configured node.
func (s *State) VoterOf(node string) (Voter, bool) {
	for _, v := range s.Voters {
		if v.Node == node {
			return v, true
		}
	}
	return Voter{}, false
}

// Clone returns a deep copy.
func (s *State) Clone() State {
	c := *s
	c.Voters, c.Tombs = slices.Clone(s.Voters), slices.Clone(s.Tombs)
	c.Registers = slices.Clone(s.Registers)
	c.Audit, c.Settings = slices.Clone(s.Audit), slices.Clone(s.Settings)
	c.Added, c.Removed = slices.Clone(s.Added), slices.Clone(s.Removed)
	c.Groups = slices.Clone(s.Groups)
	for i := range c.Groups {
		c.Groups[i] = c.Groups[i].Clone()
	}
	return c
}

// MasterView is what every answer and notice about a master carries.
func (s *State) MasterView(rec *group.Record, term uint64) wire.MasterView {
	v := wire.MasterView{
		MinInSync: rec.MinInSync, Floor: rec.Floor, Unclean: rec.Unclean, Retained: rec.ElectableRetained(), Term: term,
		GroupLevel: rec.Level, PolicyWanted: s.Level >= feature.AckPolicy && rec.Policy == ha.AckUnknown,
		ReplicaLease: rec.ReplicaLease,
	}
	if rec.Elected() {
		v.Store, v.Boot = rec.MasterAt.Store, rec.MasterAt.Boot
	}
	if m := rec.Member(rec.Master); m != nil {
		v.HAAddress = m.HAAddr
	}
	for i := range rec.Members {
		if m := &rec.Members[i]; m.Registered && m.Store != "" {
			v.Members = append(v.Members, m.Incarnation())
		}
	}
	return v
}
