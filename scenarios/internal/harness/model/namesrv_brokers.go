package model

import (
	"bytes"
	"cmp"
	"hash/crc32"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

// orderedTopics is the namespace whose keys a broker gets when it registers.
const orderedTopics = "ORDER_TOPIC_CONFIG"

// topicTable is the decoded body of a registration.
type topicTable struct {
	text []byte
	wire.TopicConfigWrapper
}

// tableOf decodes a registration's topics, or returns nil. Most registrations repeat the last one of some broker.
func (m *Model) tableOf(addr string, body []byte) *topicTable {
	for _, t := range m.topicTables {
		if bytes.Equal(t.text, body) {
			m.topicTables[addr] = t
			return t
		}
	}
	var b wire.RegisterBrokerBody
	if len(body) > 0 && wire.UnmarshalRequest(body, &b) != nil {
		return nil
	}
	const mostQueues, mostPerm = 65536, 15
	for name, t := range b.Topics.TopicConfigTable {
		if !legalNames(name) || min(t.ReadQueueNums, t.WriteQueueNums, t.Perm) < 0 || max(t.ReadQueueNums, t.WriteQueueNums) > mostQueues || t.Perm > mostPerm {
			return nil
		}
	}
	m.topicTables[addr] = &topicTable{body, b.Topics}
	return m.topicTables[addr]
}

func legalBroker(cluster, group, addr string, role int64) bool {
	host, port, _ := net.SplitHostPort(addr) // both are empty after an error
	number, _ := strconv.ParseUint(port, 10, 16)
	return legalNames(cluster, group, host) && number > 0 && role >= 0
}

func (n *nameServer) register(x *Exchange, h *wire.RegisterBrokerRequest) expectation {
	table := n.tableOf(h.BrokerAddr, x.Request.Body)
	damaged := h.BodyCRC32 != 0 && h.BodyCRC32 != int32(crc32.ChecksumIEEE(x.Request.Body)&math.MaxInt32)
	if table == nil || damaged || h.Compressed || h.HeartbeatTimeoutMillis < 0 || table.DataVersion.StateVersion < 0 || !legalBroker(h.ClusterName, h.BrokerName, h.BrokerAddr, h.BrokerID) {
		return malformed
	}
	b := &registered{RegisterBrokerRequest: *h, version: table.DataVersion, timeout: n.timeoutOf(h.HeartbeatTimeoutMillis),
		claim: claim{cmp.Or(h.MasterEpoch, ha.MasterEpoch(table.DataVersion.StateVersion)), h.Identity, x.id.session}}
	g := cmp.Or(n.groups[h.BrokerName], &routedGroup{name: h.BrokerName, cluster: h.ClusterName, topics: map[string]wire.QueueData{}, keyed: map[string]keyedTopic{}})
	n.settleFloor(g, b)
	ignored := g.outdates(b)
	var answer expectation
	switch {
	case ignored:
		answer = success(nil, nil)
	case g.cluster != h.ClusterName && g.member(func(other *registered) bool { return other.BrokerAddr != h.BrokerAddr }) != nil:
		return refusal("the group belongs to another cluster")
	case g.slot(h.BrokerID) == nil && len(table.TopicConfigTable) == 1:
		return refusal("a table of one topic is an update, and the broker is not registered")
	default:
		n.admit(g, b, table)
		answer = n.welcome(g, b, table, wire.ClientOf(&x.Request.Head))
	}
	return func(x *Exchange) {
		if ignored != strings.HasPrefix(x.Answer.Head.Remark, wire.RemarkRegistrationIgnored) && x.Succeeded() {
			n.lost = n.lost || g.doubtful
			x.Wrong("it must say that it has ignored the registration exactly if that is stale, and here that is %v", ignored)
		}
		answer(x)
	}
}

func (n *nameServer) timeoutOf(millis int64) time.Duration {
	const shortest = 100 * time.Millisecond
	if millis <= 0 {
		return n.o.BrokerExpiry
	}
	return max(shortest, time.Duration(millis)*time.Millisecond)
}

// settleFloor lowers a floor that has expired, or whose holders have all come back with older stores.
func (n *nameServer) settleFloor(g *routedGroup, b *registered) {
	n.expireFloor(g)
	if len(g.members) == 0 && n.now().Sub(g.emptied) >= n.o.BrokerExpiry {
		g.outranked = ""
	}
	session, held := g.holders[b.BrokerAddr]
	replaced := held && session < b.session && b.life.Known() && 0 < b.epoch && b.epoch < g.floor && g.cluster == b.ClusterName
	if replaced {
		delete(g.holders, b.BrokerAddr)
	}
	if replaced && len(g.holders) == 0 {
		g.floor, g.vacated = g.highest(), 0
	}
}

func (n *nameServer) expireFloor(g *routedGroup) {
	const timerDelay = 100 * time.Millisecond
	vacant := n.now().Sub(g.vacated)
	if g.vacated != 0 && vacant >= n.o.BrokerExpiry {
		g.floor, g.vacated, g.holders = g.highest(), 0, nil
		g.doubtful = g.doubtful || vacant < n.o.BrokerExpiry+timerDelay || !n.Calm(n.node, n.world.Now()-int64(vacant))
	}
}

// outdates reports a registration that must change no route.
func (g *routedGroup) outdates(b *registered) bool {
	if b.BrokerID == masterRole && b.epoch < g.floor {
		g.outranked = b.BrokerAddr
		return true
	}
	return g.member(func(old *registered) bool {
		return (old.BrokerID == b.BrokerID || old.BrokerAddr == b.BrokerAddr) && b.olderThan(old.claim)
	}) != nil
}

// admit puts a broker in the place of those with its role or its address.
func (n *nameServer) admit(g *routedGroup, b *registered, table *topicTable) {
	n.groups[g.name], g.cluster, g.acting = g, b.ClusterName, b.EnableActingMaster == wire.True
	n.enrolled[g.name], n.file.enrolled[g.name], n.retired = g.cluster, g.cluster, without(n.retired, g.name)
	n.forgetSeeker(b.BrokerAddr)
	old := g.slot(b.BrokerID)
	repeats := old != nil && old.BrokerAddr == b.BrokerAddr
	if !repeats || old.epoch != b.epoch {
		n.change()
	}
	if !repeats && b.BrokerID == masterRole {
		g.ledSince = n.world.Now()
	}
	g.members = append(slices.DeleteFunc(g.members, func(m *registered) bool { return m == old || m.BrokerAddr == b.BrokerAddr }), b)
	slices.SortFunc(g.members, func(a, b *registered) int { return cmp.Compare(a.BrokerID, b.BrokerID) })
	n.hear(b, b.session)
	if b.epoch > g.floor || g.holders == nil {
		g.holders = map[string]node.SessionID{}
	}
	if b.epoch >= g.floor {
		g.floor, g.vacated, g.holders[b.BrokerAddr] = b.epoch, 0, b.session
	}
	standsIn := b.EnableActingMaster != wire.Absent && g.members[0] == b
	if b.BrokerID == masterRole || standsIn {
		g.takeTopics(b, table, !repeats || old.version != b.version)
	}
	if b.BrokerID == masterRole {
		g.outranked = ""
		n.takeKeyedTopics(g, table)
	}
}

// takeTopics leaves known topics as they are unless the table has a new version. It removes none.
func (g *routedGroup) takeTopics(b *registered, table *topicTable, isNew bool) {
	for name, t := range table.TopicConfigTable {
		if _, known := g.topics[name]; known && !isNew {
			continue
		}
		if b.BrokerID != masterRole && g.acting {
			t.Perm &^= wire.PermWrite
		}
		g.topics[name] = wire.QueueData{BrokerName: g.name, Perm: t.Perm, ReadQueueNums: t.ReadQueueNums, WriteQueueNums: t.WriteQueueNums, TopicSysFlag: t.TopicSysFlag}
	}
}

func (n *nameServer) takeKeyedTopics(g *routedGroup, table *topicTable) {
	if whole := len(table.TopicConfigTable) > 1; whole {
		clear(g.keyed)
		g.keyedKnown = true
	}
	for name, t := range table.TopicConfigTable {
		delete(g.keyed, name)
		if t.TakesMessageGroups() || t.Order {
			g.keyed[name], n.file.keyed[[2]string{name, g.name}] = keyedTopic{g.topics[name], t.IsFIFO() || t.Order}, true
		}
	}
}

// mayBeKeyed lists the pairs of topic and group that the name server may have read from its file, by name.
func (n *nameServer) mayBeKeyed(wanted func(topic, group string) bool) (pairs [][2]string) {
	for pair := range n.inherited {
		if g := n.groups[pair[1]]; (g == nil || !g.keyedKnown) && wanted(pair[0], pair[1]) {
			pairs = append(pairs, pair)
		}
	}
	slices.SortFunc(pairs, func(a, b [2]string) int { return slices.Compare(a[:], b[:]) })
	return pairs
}

// welcome is the answer to a registration that counts. A slave learns its master, and a broker the keyed topics that it lacks.
func (n *nameServer) welcome(g *routedGroup, b *registered, table *topicTable, client *wire.Client) expectation {
	var header wire.RegisterBrokerResponse
	if master := g.slot(masterRole); master != nil && master != b {
		header = wire.RegisterBrokerResponse{HAServerAddr: master.HAServerAddr, MasterAddr: master.BrokerAddr}
	}
	elsewhere := func(topic, group string) bool {
		_, has := table.TopicConfigTable[topic]
		return !has && group != g.name && n.file.enrolled[group] == g.cluster && len(table.TopicConfigTable) > 1 && client == wire.Lockstep
	}
	ordered := n.keysIn(orderedTopics)
	var must, may []string
	for _, other := range n.groups {
		for topic := range other.keyed {
			if elsewhere(topic, other.name) {
				must = append(must, topic)
			}
		}
	}
	slices.Sort(must)
	for _, pair := range n.mayBeKeyed(elsewhere) {
		may = append(may, pair[0])
	}
	return func(x *Exchange) {
		var body wire.Registered
		if got, ok := Header[wire.RegisterBrokerResponse](x); ok {
			Is(x, "the master", got, header)
		}
		if len(x.Answer.Body) > 0 {
			body, _ = Body[wire.Registered](x)
		}
		Lists(x, "the list of keyed topics that the broker lacks", body.KeyedElsewhere, must, may)
		x.hasKeys(body.Table, ordered)
	}
}

// stale reports a frame from an earlier connection, life or epoch of a registered broker.
func (b *registered) stale(c claim) bool {
	c.epoch = cmp.Or(c.epoch, b.epoch)
	return c.olderThan(b.claim)
}

func (n *nameServer) unregister(x *Exchange, h *wire.UnregisterBrokerRequest) expectation {
	if !legalBroker(h.ClusterName, h.BrokerName, h.BrokerAddr, h.BrokerID) {
		return malformed
	}
	if g, b := n.find(h.ClusterName, h.BrokerName, h.BrokerAddr); b != nil && b.BrokerID == h.BrokerID && !b.stale(claim{h.MasterEpoch, h.Identity, x.id.session}) {
		n.remove(g, b)
	}
	return success(nil, nil)
}

func (n *nameServer) heartbeat(x *Exchange, h *wire.BrokerHeartbeat) expectation {
	if _, b := n.find(h.ClusterName, h.BrokerName, h.BrokerAddr); b != nil && !b.stale(claim{h.Epoch, h.Identity, x.id.session}) {
		n.hear(b, x.id.session)
		if h.HeartbeatTimeoutMillis > 0 {
			b.timeout = n.timeoutOf(h.HeartbeatTimeoutMillis)
		}
	}
	return success(nil, nil)
}

func (n *nameServer) dataVersion(x *Exchange, h *wire.DataVersionRequest) expectation {
	var version wire.DataVersion
	if wire.UnmarshalRequest(x.Request.Body, &version) != nil {
		return malformed
	}
	_, b := n.find(h.ClusterName, h.BrokerName, h.BrokerAddr)
	if b == nil {
		return success(wire.EncodeExt(wire.DataVersionResponse{Changed: true}), nil)
	}
	if !b.stale(claim{cmp.Or(h.MasterEpoch, ha.MasterEpoch(version.StateVersion)), h.Identity, x.id.session}) {
		n.hear(b, x.id.session)
	}
	return success(wire.EncodeExt(wire.DataVersionResponse{Changed: b.BrokerID != h.BrokerID || b.version != version}), b.version)
}

func (n *nameServer) memberGroup(x *Exchange, h *wire.MemberGroupRequest) expectation {
	body := wire.MemberGroupBody{Group: wire.BrokerMemberGroup{BrokerName: h.BrokerName, Cluster: h.ClusterName}}
	if g := n.groups[h.BrokerName]; g != nil && g.cluster == h.ClusterName {
		body.Group.BrokerAddrs = g.data().BrokerAddrs
	}
	if node.Dialable(h.Seeker) && x.fromNode() {
		n.forgetSeeker(h.Seeker)
		n.seekers = append(n.seekers, seeker{wire.Seeker{Addr: h.Seeker, BrokerName: h.BrokerName, Cluster: h.ClusterName, Exit: h.Exit}, n.now()})
	}
	for _, s := range n.currentSeekers() {
		if s.Cluster == h.ClusterName && s.BrokerName == h.BrokerName && s.Addr != h.Seeker && s.Exit == "" {
			body.Seekers = append(body.Seekers, s.Addr)
		}
	}
	return success(nil, body)
}
