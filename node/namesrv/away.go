package namesrv

import (
	"slices"
	"strings"

	"lockstep/node/wire"
)

// A proxy hashes a message group over all queues of its topic. If a broker group without a master dropped out of
// that list, most message groups would change their queue and overtake their earlier messages. So the roster has
// each group's queues of such topics, as its master last registered them, and proxies are told those of absent groups.
// keys.go uses the same for remoting producers.

// keyedTopic is a group's part of a topic that takes message groups.
type keyedTopic struct {
	Queues wire.QueueData `json:"queues"`
	// FIFO is false for a MIXED topic, whose sends without a key must not fail for an absent group. RocketMQ's order flag sets it too.
	FIFO bool `json:"fifo,omitempty"`
}

// maxRetired bounds the names of removed groups that are told to proxies.
const maxRetired = 16

// noteKeyedTopics takes the topics of a master's registration as its group now routes them.
// Its work follows the size of the registration. All groups together keep at most maxTopics, and further ones are not noted.
func (n *NameServer) noteKeyedTopics(g *group, r *registration) {
	entry, enrolled := n.rosters.current[g.name]
	if !enrolled {
		return
	}
	change := func(topic string, keyed *keyedTopic) {
		n.changeRoster(rosterChange{Group: g.name, Master: r.head.BrokerAddr, Topic: strings.Clone(topic), Keyed: keyed})
	}
	if len(entry.Keyed) == 0 {
		n.rosters.current.apply(rosterChange{Group: g.name, Master: r.head.BrokerAddr})
	} else if entry.Master != r.head.BrokerAddr {
		change("", nil)
	}
	table := r.body.Topics.TopicConfigTable
	if whole := len(r.names) > 1; whole {
		var dropped []string
		for name := range entry.Keyed { // tidy:unordered sorted below
			if _, still := table[name]; !still {
				dropped = append(dropped, name)
			}
		}
		slices.Sort(dropped)
		for _, name := range dropped {
			change(name, nil)
		}
	}
	room := n.opt.MaxTopics - n.rosters.keyed().pairs
	for _, name := range r.names {
		t := table[name]
		old, had := entry.Keyed[name]
		if !t.TakesMessageGroups() && !t.Order {
			if had {
				change(name, nil)
			}
			continue
		}
		keyed := keyedTopic{Queues: g.topics[name], FIFO: t.IsFIFO() || t.Order}
		switch {
		case had && keyed != old:
			change(name, new(keyed))
		case !had && room > 0:
			room--
			change(name, new(keyed))
		}
	}
}

// changeKeyedPerm follows an operator's change of a group's routes. It reports whether the roster has such topics.
func (rs *rosters) changeKeyedPerm(group string, change func(int32) int32) bool {
	keyed := rs.current[group].Keyed
	for name, t := range keyed { // tidy:unordered each is changed alone
		t.Queues.Perm = change(t.Queues.Perm)
		keyed[name] = t
	}
	return len(keyed) > 0
}

// deleteKeyedTopic forgets a topic in one cluster, or in all for "". A dormant roster may be this cluster's, so it forgets the topic too.
func (n *NameServer) deleteKeyedTopic(topic, cluster string) {
	for _, name := range slices.Clone(n.rosters.keyed().groups[topic]) {
		if entry := n.rosters.current[name]; cluster == "" || entry.Cluster == cluster {
			n.changeRoster(rosterChange{Group: name, Master: entry.Master, Topic: topic})
		}
	}
	for _, r := range n.rosters.dormant {
		for _, entry := range r { // tidy:unordered each is changed alone
			if _, has := entry.Keyed[topic]; has && (cluster == "" || entry.Cluster == cluster) {
				delete(entry.Keyed, topic)
				n.kv.due = n.kv.enabled
			}
		}
	}
}

// retire notes a removed group, which running proxies would otherwise keep.
func (rs *rosters) retire(name string) {
	rs.unretire(name)
	rs.retired = append(rs.retired[max(0, len(rs.retired)+1-maxRetired):], strings.Clone(name))
}

func (rs *rosters) unretire(name string) {
	rs.retired = slices.DeleteFunc(rs.retired, func(other string) bool { return other == name })
}

// awayQueues lists a topic's queues in the groups that have no registered master, by name.
func (n *NameServer) awayQueues(topic string) (away []wire.QueueData) {
	for _, name := range n.rosters.keyed().groups[topic] {
		if !n.hasMaster(name) {
			away = append(away, n.rosters.current[name].Keyed[topic].Queues)
		}
	}
	return away
}

func byGroupName(a, b wire.QueueData) int { return strings.Compare(a.BrokerName, b.BrokerName) }

// keyedElsewhere lists in order the keyed topics of a group's cluster that are not among its own, which are in order too.
func (n *NameServer) keyedElsewhere(g *group, own []string) (topics []string) {
	for name, entry := range n.rosters.current { // tidy:unordered sorted below
		if name == g.name || entry.Cluster != g.cluster {
			continue
		}
		for topic := range entry.Keyed { // tidy:unordered sorted below
			if _, has := slices.BinarySearch(own, topic); !has {
				topics = append(topics, topic)
			}
		}
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}
