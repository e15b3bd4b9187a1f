package model

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// routeQuery is what a name server knows of a topic when a query arrives.
type routeQuery struct {
	wire.RouteData
	// away has the topic in the groups that take message groups and have no master. Those of mayBeAway are known only to the file.
	away      []keyedTopic
	mayBeAway []string
	fifo      bool
}

func (n *nameServer) lookUp(topic string) (q routeQuery) {
	for _, name := range slices.Sorted(maps.Keys(n.groups)) {
		g := n.groups[name]
		if queues, has := g.topics[topic]; has {
			q.BrokerDatas, q.QueueDatas = append(q.BrokerDatas, g.data()), append(q.QueueDatas, queues)
		}
		keyed, has := g.keyed[topic]
		if has && g.slot(masterRole) == nil {
			q.away = append(q.away, keyed)
		}
		q.fifo = q.fifo || keyed.fifo
	}
	for _, pair := range n.mayBeKeyed(func(keyed, _ string) bool { return keyed == topic }) {
		q.mayBeAway = append(q.mayBeAway, pair[1])
	}
	return q
}

func (n *nameServer) route(x *Exchange, h *wire.RouteRequest) expectation {
	if !legalNames(h.Topic) {
		return malformed
	}
	q, client, retired := n.lookUp(h.Topic), wire.ClientOf(&x.Request.Head), n.retired
	_, wantsAway := x.Request.Head.Ext.Get(wire.AwayField)
	showsAway := wantsAway || client != wire.Lockstep
	unlisted := Known(len(q.QueueDatas) == 0)
	keepsKeys := Fact{Ever: showsAway && len(q.away)+len(q.mayBeAway) > 0, Always: showsAway && len(q.away) > 0}
	early := n.mayLackBrokers()
	return func(x *Exchange) {
		x.RefusesIf(unlisted.And(early).And(keepsKeys.And(Known(!wantsAway)).Not()), wire.CodeSystemError, "the topic's brokers may not have registered yet")
		x.RefusesIf(unlisted.And(early.Not()).And(keepsKeys.Not()), wire.CodeTopicNotExist, "no broker has the topic")
		if wantsAway {
			q.Retired = retired
		}
		switch {
		case !x.Succeeded():
		case unlisted.Always && !keepsKeys.Ever:
			x.Wrong("allowed is only a refusal, because no broker has the topic")
		case wantsAway:
			q.allowsAway(x)
		case keepsKeys.Ever:
			q.allowsKeysInPlace(x, client)
		case client.ReversesGroups && (q.fifo || len(q.mayBeAway) > 0):
			q.allowsPadding(x)
		default:
			x.says(nil, wire.MarshalBody(q.RouteData))
		}
	}
}

// mayLackBrokers says that the name server must not call a topic unknown yet.
func (n *nameServer) mayLackBrokers() Fact {
	const bootTime = time.Second // its wait begins with its first step
	up, wait := n.now().Sub(n.booted), n.o.WaitSecondsForService
	empty := !slices.ContainsFunc(n.running(), func(g *routedGroup) bool { return len(g.topics) > 0 })
	return Known(empty).Or(Fact{Ever: up < wait+bootTime || n.truth.Troubled(n.node, n.processes[n.node].started), Always: up < wait})
}

// allowsAway is for a proxy, which asks for the queues of the groups without a master.
func (q routeQuery) allowsAway(x *Exchange) {
	for _, t := range q.away {
		q.Away = append(q.Away, t.QueueData)
	}
	if len(q.mayBeAway) > 0 {
		got, _ := Body[wire.RouteData](x)
		for _, away := range got.Away {
			if slices.Contains(q.mayBeAway, away.BrokerName) && !slices.Contains(q.Away, away) {
				q.Away = append(q.Away, away)
			}
		}
		slices.SortFunc(q.Away, byGroup)
	}
	x.says(nil, wire.MarshalBody(q.RouteData))
}

// sameBody is for an answer from which the parts that may vary have been removed.
func (x *Exchange) sameBody(got, want any) {
	if a, b := wire.MarshalBody(got), wire.MarshalBody(want); !bytes.Equal(a, b) {
		x.Wrong("allowed is the same%s", difference(a, b))
	}
}

func byGroup(a, b wire.QueueData) int { return cmp.Compare(a.BrokerName, b.BrokerName) }

func isPadding(q wire.QueueData) bool { return q == wire.QueueData{} }

// allowsPadding is for a client that would reverse a short list of a FIFO topic's groups.
func (q routeQuery) allowsPadding(x *Exchange) {
	got, _ := Body[wire.RouteData](x)
	padded := slices.ContainsFunc(got.QueueDatas, isPadding)
	if q.fifo {
		Is(x, "whether the list of queues is padded", padded, len(q.QueueDatas) > 1)
	}
	got.QueueDatas = slices.DeleteFunc(got.QueueDatas, isPadding)
	x.sameBody(got, q.RouteData)
}

// allowsKeysInPlace is for a stock client while a group is away. The groups that have a master must be listed as ever.
// A FIFO topic's producer must also count the queues of the others, or its keys would move.
func (q routeQuery) allowsKeysInPlace(x *Exchange, client *wire.Client) {
	got, _ := Body[wire.RouteData](x)
	var counted []wire.QueueData
	for i, d := range q.BrokerDatas {
		if d.BrokerAddrs[masterRole] == "" {
			continue
		}
		counted = append(counted, q.QueueDatas[i])
		OneOf(x, "a group with a master", d, got.BrokerDatas...)
		OneOf(x, "the queues of a group with a master", q.QueueDatas[i], got.QueueDatas...)
	}
	someSend := writableQueues(counted) != ""
	for _, t := range q.away {
		if t.fifo {
			counted = append(counted, t.QueueData)
		}
	}
	slices.SortFunc(counted, byGroup)
	seen := got.OrderTopicConf
	if seen == "" || client.IgnoresOrderConf {
		seen = writableQueues(slices.DeleteFunc(got.QueueDatas, func(queues wire.QueueData) bool {
			return !slices.ContainsFunc(got.BrokerDatas, func(d wire.BrokerData) bool {
				return d.BrokerName == queues.BrokerName && d.BrokerAddrs[masterRole] != ""
			})
		}))
	}
	if someSend && len(q.mayBeAway) == 0 {
		Is(x, "the list of queues that a producer hashes over", seen, writableQueues(counted))
	}
}

// writableQueues has the form of orderTopicConf.
func writableQueues(groups []wire.QueueData) string {
	var parts []string
	for _, q := range groups {
		if q.Perm&wire.PermWrite != 0 && q.WriteQueueNums > 0 {
			parts = append(parts, fmt.Sprintf("%s:%d", strings.TrimSuffix(q.BrokerName, wire.AwaySuffix), q.WriteQueueNums))
		}
	}
	return strings.Join(parts, ";")
}

func (n *nameServer) clusterInfo(x *Exchange) expectation {
	if version, watches := x.Request.Head.Ext.Get(wire.WatchField); watches {
		return func(x *Exchange) { n.allowsWatch(x, version) }
	}
	want := wire.ClusterInfo{BrokerAddrTable: map[string]wire.BrokerData{}, ClusterAddrTable: map[string][]string{}}
	_, wantsSeekers := x.Request.Head.Ext.Get(wire.SeekersField)
	_, wantsRoster := x.Request.Head.Ext.Get(wire.RosterField)
	if wantsSeekers {
		want.Seekers = n.currentSeekers()
	}
	for _, g := range n.running() {
		want.BrokerAddrTable[g.name], want.ClusterAddrTable[g.cluster] = g.data(), append(want.ClusterAddrTable[g.cluster], g.name)
		if wantsSeekers && g.outranked != "" {
			want.Seekers = append(want.Seekers, wire.Seeker{Addr: g.outranked, BrokerName: g.name, Cluster: g.cluster, Outranked: true})
		}
	}
	if !wantsSeekers && !wantsRoster {
		return success(nil, want)
	}
	enrolled, first := maps.Clone(n.enrolled), n.firstRun
	return func(x *Exchange) {
		got, _ := Body[wire.ClusterInfo](x)
		got.Seekers = slices.DeleteFunc(got.Seekers, func(s wire.Seeker) bool { // a timer forgets a group without members
			g := n.groups[s.BrokerName]
			return wantsSeekers && s.Outranked && g != nil && (want.BrokerAddrTable[g.name].BrokerName == "" || g.doubtful)
		})
		want.Seekers = slices.DeleteFunc(want.Seekers, func(s wire.Seeker) bool { return s.Outranked && n.groups[s.BrokerName].doubtful })
		marks := []string{""}
		if wantsRoster {
			maps.DeleteFunc(got.Roster, func(name, cluster string) bool {
				return enrolled[name] == "" && !first && n.file.enrolled[name] == cluster
			})
			want.Roster, marks = enrolled, []string{"true", wire.RosterPartial}
		}
		mark, _ := x.Answer.Head.Ext.Get(wire.RosterField)
		OneOf(x, "the mark of the roster", mark, marks...)
		for _, info := range []*wire.ClusterInfo{&got, &want} { // an empty list is written, and none is not
			info.Seekers = append([]wire.Seeker(nil), info.Seekers...)
		}
		x.sameBody(got.Roster, want.Roster)
		got.Roster, want.Roster = nil, nil
		x.sameBody(got, want)
	}
}

// allowsWatch judges a proxy's long poll. A version stands for one state of the members, and each change ends the poll.
func (n *nameServer) allowsWatch(x *Exchange, asked string) {
	const promptly = 200 * time.Millisecond
	n.catchUp()
	text, _ := x.Answer.Head.Ext.Get(wire.WatchField)
	version, err := strconv.ParseUint(text, 10, 64)
	if !x.Succeeded() {
		return
	}
	changes, told := n.versions[version]
	switch {
	case err != nil, told && changes != n.changes, !told && slices.Contains(slices.Collect(maps.Values(n.versions)), n.changes):
		x.Wrong("allowed is a new version exactly if a member has changed")
	case text == asked:
		Is(x, "the length of the body", len(x.Answer.Body), 0)
	default:
		want := wire.ClusterWatch{BrokerAddrTable: map[string]wire.BrokerData{}, MasterEpochs: map[string]ha.MasterEpoch{}}
		for _, g := range n.running() {
			want.BrokerAddrTable[g.name] = g.data()
			if master := g.slot(masterRole); master != nil {
				want.MasterEpochs[g.name] = master.epoch
			}
		}
		if !bytes.Equal(x.Answer.Body, wire.MarshalBody(want)) { // it may still list a group without members
			got, _ := Body[wire.ClusterWatch](x)
			maps.DeleteFunc(got.BrokerAddrTable, func(name string, d wire.BrokerData) bool { return len(d.BrokerAddrs) == 0 && n.groups[name] != nil })
			x.sameBody(got, want)
		}
		if due := max(x.Asked, n.changedAt); x.Answered > due+int64(promptly) && x.Calm(x.name, due) {
			x.late(x.name, "the news of a change to a proxy", due)
		}
	}
	n.versions[version] = n.changes
}
