package setup

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/ha"
)

// Ports of simulated nodes; every node has a host of its own.
const (
	BrokerPort     = 10911
	HAPort         = 10912
	ControllerPort = 19876
	raftPort       = 19877
	NamesrvPort    = 9876
)

// ClusterName is brokerClusterName of every drill.
const ClusterName = "DrillCluster"

// GroupName is the brokerName of the g-th group, from 0.
func GroupName(g int) string {
	if g >= 0 && g < len(groupNames) {
		return groupNames[g]
	}
	return "broker-" + string(rune('a'+g))
}

// groupNames are the usual ones: judges ask for a name at every frame.
var groupNames = [...]string{"broker-a", "broker-b", "broker-c"}

// BrokerNode is the node name of the b-th broker of the g-th group, from 0.
func BrokerNode(g, b int) string { return string(rune('a'+g)) + strconv.Itoa(b+1) }

// ControllerNode is the node name of the i-th controller, from 0.
func ControllerNode(i int) string { return "c" + strconv.Itoa(i+1) }

// NamesrvNode is the node name of the i-th name server, from 0.
func NamesrvNode(i int) string { return fmt.Sprintf("n%d", i+1) }

// ProducerNode and WatcherNode are the node names of clients, from 0.
func ProducerNode(i int) string { return fmt.Sprintf("p%d", i+1) }

// WatcherNode is the node name of a watching consumer, from 0.
func WatcherNode(i int) string { return fmt.Sprintf("w%d", i+1) }

// Addr joins a host and a port.
func Addr(host string, port int) string { return host + ":" + strconv.Itoa(port) }

// ParseSet reads the members of a set printed as {1 2 3}.
func ParseSet(s string) []string { return strings.Fields(strings.Trim(s, "{}")) }

// ProxyPort answers route queries. The groups' ports follow it.
const ProxyPort = 8080

// ProxyNode is the node name of the i-th proxy, from 0.
func ProxyNode(i int) string { return "proxy" + strconv.Itoa(i+1) }

// IsController reports whether a node is a controller.
func IsController(name string) bool { return len(name) == 2 && name[0] == 'c' }

// IsNamesrv reports whether a node is a name server.
func IsNamesrv(name string) bool { return len(name) == 2 && name[0] == 'n' }

// IsProxy reports whether a node name is that of a proxy.
func IsProxy(name string) bool { return strings.HasPrefix(name, "proxy") }

// NodeNumber is 2 for the broker "a2".
func NodeNumber(node string) ha.BrokerID {
	if node == "" {
		return 0
	}
	n, _ := strconv.Atoi(node[1:]) // 0, no id, for any other name
	return ha.BrokerID(n)
}

// Names lists the first n node names of a kind.
func Names(n int, of func(int) string) []string {
	out := make([]string, n)
	for i := range out {
		out[i] = of(i)
	}
	return out
}

// GroupOf is the group of a broker node, "" of none.
func GroupOf(node string) string {
	if node == "" {
		return ""
	}
	return GroupName(int(node[0] - 'a'))
}

// IsBroker reports whether a node name is that of a broker.
func IsBroker(node string) bool { return len(node) == 2 && node[0] >= 'a' && node[0] <= 'b' }

// IsServer reports whether a node is a broker, a controller, a name server or a proxy.
func (s *Setup) IsServer(node string) bool { return slices.Contains(s.Servers(), node) }

// HasGroup reports whether a name is that of a broker group of the run.
func (s *Setup) HasGroup(name string) bool { return slices.Contains(Names(s.Groups, GroupName), name) }

// Servers lists those nodes.
func (s *Setup) Servers() []string {
	return append(s.nodesWithFiles(), Names(s.Namesrvs, NamesrvNode)...)
}

// GroupIndex is the index of a group by its name.
func GroupIndex(group string) int { return int(group[len(group)-1] - 'a') }

// Watchers is how many consuming clients follow the topic in every run.
const Watchers = 2

// Topic is the topic every drill writes to.
const Topic = "DrillTopic"

// ProducerGroup is the producer group of the plain load.
const ProducerGroup = "drill-producers"

// WatchGroup is the consumer group of the watching consumers.
const WatchGroup = "drill-watch"

// RebalancingGroup is the consumer group of the workload "group".
const RebalancingGroup = "drill-group"

// QueueName is how a queue is called in histories.
func QueueName(group, topic string, queue int32) string {
	return fmt.Sprintf("%s/%s/%d", group, topic, queue)
}

// ControllerDir is the folder of a controller's store.
const ControllerDir = "controller"

// ControllerID is the controllerDLegerSelfId of a node: "n0" for "c1".
func ControllerID(node string) string { return fmt.Sprintf("n%d", NodeNumber(node)-1) }

// Root is the name and the secret of the user of Setup.RootUser.
const Root = "drill-root"
