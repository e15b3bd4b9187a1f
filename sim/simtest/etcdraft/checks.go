package etcdraft

import (
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/sim/simtest"
	"lockstep/sim/simtest/kv"
)

// cluster is what one world knows across crashes. The servers report to it, and only the checks and the operator read it.
type cluster struct {
	Options
	settings
	servers map[string]*server // the newest incarnation of each

	leaders      map[uint64]string // by term
	checksums    map[uint64]uint32 // of the first store that reached each index
	applied      uint64            // the highest such index
	members      *pb.ConfState     // at that index
	membersSince uint64
	readsBegan   map[kv.Op]uint64 // the highest applied index when a server first heard of each read
	broken       error

	// goals has the index that all members must reach in each phase: the highest one when the clients had made progress.
	goals map[simtest.Phase]uint64
}

func newCluster(o Options, s settings) *cluster {
	return &cluster{
		Options:    o,
		settings:   s,
		servers:    map[string]*server{},
		leaders:    map[uint64]string{},
		checksums:  map[uint64]uint32{},
		members:    fromRaft(firstSnapshot().Metadata.ConfState),
		readsBegan: map[kv.Op]uint64{},
		goals:      map[simtest.Phase]uint64{},
	}
}

func (c *cluster) fail(format string, args ...any) {
	if c.broken == nil {
		c.broken = fmt.Errorf(format, args...)
	}
}

func (c *cluster) invariant(map[string]node) error { return c.broken }

// elected checks that a term has one leader, and that it is a voter.
func (c *cluster) elected(s *server, term uint64) {
	name := s.env.Name
	if other := c.leaders[term]; other != "" && other != name {
		c.fail("%s and %s both lead term %d", other, name, term)
	}
	if !votes(s.store.members, idOf(name)) {
		c.fail("%s is elected in term %d, and is no voter", name, term)
	}
	c.leaders[term] = name
}

// reached checks that all stores pass through the same states.
func (c *cluster) reached(s *server) {
	index := s.store.Index
	if first, known := c.checksums[index]; known && first != s.store.Checksum {
		c.fail("%s has another state at index %d than a server before it", s.env.Name, index)
	}
	c.checksums[index] = s.store.Checksum
	if index > c.applied {
		c.applied = index
		if describe(s.store.members) != describe(c.members) {
			c.members, c.membersSince = s.store.members, index
		}
	}
}

func (c *cluster) beginRead(op kv.Op) {
	if _, known := c.readsBegan[op]; !known {
		c.readsBegan[op] = c.applied
	}
}

// endRead checks the promise of ReadIndex where it breaks. The Model sees a stale read only if its client still waits.
func (c *cluster) endRead(s *server, op kv.Op) {
	if began := c.readsBegan[op]; s.store.Index < began {
		c.fail("%s serves a stale read: its state is at index %d, and %d was applied before the read began", s.env.Name, s.store.Index, began)
	}
}

// eventually checks that each client makes progress, that all members catch up, and that Raft
// leaves a joint configuration if it has promised to.
func (c *cluster) eventually(running map[string]node) error {
	for _, name := range clients {
		if err := running[name].(*kv.Client[Message]).Progress(); err != nil {
			return err
		}
	}
	phase := running[operatorName].(*operator).env.Phase()
	if c.goals[phase] == 0 {
		c.goals[phase] = c.applied
	}
	for _, name := range servers {
		s, runs := running[name].(*server)
		if runs && belongs(c.members, idOf(name)) && s.store.Index < c.goals[phase] {
			return fmt.Errorf("%s stays at index %d, behind %d", name, s.store.Index, c.goals[phase])
		}
	}
	if get(c.members.AutoLeave) {
		return fmt.Errorf("the members stay %s", describe(c.members))
	}
	return nil
}

// tolerates reports whether a quorum is left, also in the configurations of members that are behind.
// A former voter does not count there: it may refuse its vote for its longer log, and cannot campaign.
func (c *cluster) tolerates(absent []string) bool {
	present := func(id uint64) bool { return votes(c.members, id) && !slices.Contains(absent, nameOf(id)) }
	for _, name := range servers {
		s := c.servers[name]
		if s != nil && present(idOf(name)) && !hasQuorum(s.store.members, present) {
			return false
		}
	}
	return hasQuorum(c.members, present)
}
