package namesrv

import (
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// A broker without a role is in no route, as when it waits for a repair. It gives its address when it asks
// for its group's, so that two such brokers find each other after both have moved. One that exits over its
// store leaves the reason in the same way, for doctor.

const (
	// seekerLifetime is twice the longest pause between two questions of a waiting broker.
	seekerLifetime = 2 * time.Minute
	// exitLifetime lets an operator find the reason on the next day.
	exitLifetime   = 24 * time.Hour
	maxSeekers     = 1024
	maxSeekerBytes = 600 // of its names and address together
)

type seeker struct {
	wire.MemberGroupRequest
	asked node.Time
}

func (s *seeker) current(now node.Time) bool {
	if s.Exit != "" {
		return now.Sub(s.asked) < exitLifetime
	}
	return now.Sub(s.asked) < seekerLifetime
}

// seekers are ordered by the time of their last question.
type seekers []seeker

// note remembers a broker, at the cost of the one that asked longest ago.
func (ss *seekers) note(h wire.MemberGroupRequest, now node.Time) {
	if !node.Dialable(h.Seeker) || len(h.ClusterName)+len(h.BrokerName)+len(h.Seeker) > maxSeekerBytes || len(h.Exit) > wire.MaxExitBytes {
		return
	}
	ss.forget(h.Seeker)
	if len(*ss) == maxSeekers {
		*ss = slices.Delete(*ss, 0, 1)
	}
	*ss = append(*ss, seeker{h, now})
}

// forget drops the broker at an address.
func (ss *seekers) forget(addr string) {
	*ss = slices.DeleteFunc(*ss, func(s seeker) bool { return s.Seeker == addr })
}

// of lists the other waiting brokers of the group that h asks for.
func (ss *seekers) of(h wire.MemberGroupRequest, now node.Time) (addrs []string) {
	for _, s := range *ss {
		peer := s.ClusterName == h.ClusterName && s.BrokerName == h.BrokerName && s.Seeker != h.Seeker
		if peer && s.Exit == "" && s.current(now) {
			addrs = append(addrs, s.Seeker)
		}
	}
	return addrs
}

// all lists those of every group.
func (ss *seekers) all(now node.Time) (list []wire.Seeker) {
	for _, s := range *ss {
		if s.current(now) {
			list = append(list, wire.Seeker{Addr: s.Seeker, BrokerName: s.BrokerName, Cluster: s.ClusterName, Exit: s.Exit})
		}
	}
	return list
}

// outrankedMasters lets doctor find a master whose epoch is below that of a former one, as after a restore.
func (n *NameServer) outrankedMasters() (list []wire.Seeker) {
	for _, g := range n.groups.sorted() {
		if g.outranked != "" {
			list = append(list, wire.Seeker{Addr: g.outranked, BrokerName: g.name, Cluster: g.cluster, Outranked: true})
		}
	}
	return list
}
