package namesrv

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/node/wire"
)

// A remoting producer's selector hashes a key over the queues of its route that have a master. A producer that gets no route
// takes that of TBW102, and creates the topic on whichever groups run. Either way, an outage would move keys past their
// earlier messages. So the route of a keyed topic changes while groups are away, that is, without a master:
//
//	The topic's groups          Client   Its route
//	none is listed              all      the last route, with the last masters
//	none has a master           C++      each group has a stand-in for its master
//	some are away (FIFO)        Java,    orderTopicConf lists the queues of all groups
//	                            C++
//	some or all are away (FIFO) Go       each of those has a stand-in
//
// The roster is the only source. A name server that has never seen a group, or has lost its file, cannot keep that group's
// keys. Deleting the topic or retiring the group removes it from the roster.

const (
	// nowhere is an address at which nothing can listen. It replaces a last master that is not known, or now in another group.
	nowhere = "127.0.0.1:0"

	// A Go consumer asks a random entry of the route for its group's members, and after a failure waits 20 s for its next rebalance.
	// So running groups are repeated until the route has entriesPerAbsentGroup entries for each absent one, or maxRouteEntries.
	entriesPerAbsentGroup = 32
	maxRouteEntries       = 128
)

// keepKeysInPlace changes a topic's route for a stock client. away has the topic's queues in the groups without a master.
func (n *NameServer) keepKeysInPlace(r *wire.RouteData, topic string, away []wire.QueueData, client *wire.Client) {
	if len(away) == 0 {
		return
	}
	hasMaster := slices.ContainsFunc(r.QueueDatas, func(q wire.QueueData) bool { return n.hasMaster(q.BrokerName) })
	pinned := slices.DeleteFunc(slices.Clone(away), func(q wire.QueueData) bool {
		return !takesSends(q) || !n.rosters.current[q.BrokerName].Keyed[topic].FIFO
	})
	switch {
	case len(r.BrokerDatas) == 0, client.UsesDefaultTopicWithoutMaster && !hasMaster:
		for _, q := range away {
			n.listWithMaster(r, q, n.likelyMaster(q.BrokerName))
		}
	case client.IgnoresOrderConf:
		n.addStandIns(r, pinned)
	case r.OrderTopicConf == "":
		r.OrderTopicConf = n.orderConf(r.QueueDatas, pinned)
	}
}

func takesSends(q wire.QueueData) bool { return q.Perm&wire.PermWrite != 0 && q.WriteQueueNums > 0 }

func (n *NameServer) hasMaster(group string) bool {
	g := n.groups.byName[group]
	return g != nil && g.slot(masterRole) != nil
}

func (n *NameServer) hasMember(group string) bool {
	g := n.groups.byName[group]
	return g != nil && len(g.members) > 0
}

// likelyMaster is the address that is most likely to take an away group's sends before a client's next poll.
// A slave refuses them until it has become the master, or can forward to one.
func (n *NameServer) likelyMaster(name string) string {
	if n.hasMember(name) {
		return n.groups.byName[name].least().addr
	}
	last := n.rosters.current[name].Master
	reused := slices.ContainsFunc(n.groups.sorted(), func(g *group) bool { return g.at(last) != nil })
	if last == "" || reused {
		return nowhere
	}
	return last
}

// listWithMaster puts a group's queues into a route that is sorted by name, and gives the group a master.
func (n *NameServer) listWithMaster(r *wire.RouteData, q wire.QueueData, addr string) {
	i, listed := slices.BinarySearchFunc(r.QueueDatas, q, byGroupName)
	if !listed {
		d := wire.BrokerData{BrokerAddrs: map[int64]string{}, BrokerName: q.BrokerName, Cluster: n.rosters.current[q.BrokerName].Cluster}
		r.BrokerDatas = slices.Insert(r.BrokerDatas, i, d)
		r.QueueDatas = slices.Insert(r.QueueDatas, i, q)
	}
	r.QueueDatas[i] = q
	r.BrokerDatas[i].BrokerAddrs[masterRole] = addr
}

// addStandIns keeps the queues of away groups in the list of a producer that ignores orderTopicConf. Consumers get no further queue.
//
// A group without any broker does not get its last master. That host may be silent, and while the Go client dials it, all its
// other requests wait. The stand-in's address has no port, so a send fails at once, with an error that names the group.
// The stand-in also has another name. A client has one address for each name, and its other topics may still reach the group,
// as when only this name server cannot.
func (n *NameServer) addStandIns(r *wire.RouteData, away []wire.QueueData) {
	for _, q := range away {
		if _, listed := slices.BinarySearchFunc(r.QueueDatas, q, byGroupName); !listed {
			q.Perm = wire.PermWrite
		}
		n.listWithMaster(r, q, n.likelyMaster(q.BrokerName))
	}
	var running []wire.BrokerData
	for i, d := range r.BrokerDatas {
		mayYetRegister := !n.ready && n.groups.byName[d.BrokerName] == nil // this name server has just started
		if n.hasMember(d.BrokerName) {
			running = append(running, d)
		} else if !mayYetRegister {
			standIn := d.BrokerName + wire.AwaySuffix
			r.QueueDatas[i].BrokerName = standIn
			r.BrokerDatas[i].BrokerName = standIn
			d.BrokerAddrs[masterRole] = standIn
		}
	}
	entries := min((len(r.BrokerDatas)-len(running))*entriesPerAbsentGroup, maxRouteEntries)
	for i := 0; len(r.BrokerDatas) < entries; i++ {
		r.BrokerDatas = append(r.BrokerDatas, running[i%len(running)])
	}
}

// orderConf is the orderTopicConf under which keys keep their queues, or "" if none would move.
// None moves if no group can take sends either. A Java client with such an empty list asks for the route at each send.
func (n *NameServer) orderConf(listed, away []wire.QueueData) string {
	present := slices.DeleteFunc(slices.Clone(listed), func(q wire.QueueData) bool { return !takesSends(q) || !n.hasMaster(q.BrokerName) })
	if len(away) == 0 || len(present) == 0 {
		return ""
	}
	var parts []string
	for _, q := range slices.SortedFunc(slices.Values(append(present, away...)), byGroupName) {
		if strings.ContainsAny(q.BrokerName, ":;") { // the C++ client would crash
			return ""
		}
		parts = append(parts, fmt.Sprintf("%s:%d", q.BrokerName, q.WriteQueueNums))
	}
	return strings.Join(parts, ";")
}
