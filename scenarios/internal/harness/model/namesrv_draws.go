package model

import (
	"fmt"
	"strconv"

	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// Drawn requests change only the routes of visitors: a few brokers of another cluster, which exist nowhere else.
// They speak as RocketMQ's brokers do, or with Lockstep's identities.
const (
	visitorCluster = "Visitors"
	sharedTopic    = "VisitorOrders"
)

// visitor draws a broker's names and role. Different brokers may claim one role, and one broker different roles.
func (d *Draw) visitor() wire.RegisterBrokerRequest {
	group := setup.Pick(d.Rnd, "visitor-x", "visitor-x", "visitor-y")
	role := setup.Pick[int64](d.Rnd, 0, 0, 1, 2)
	h := wire.RegisterBrokerRequest{ClusterName: visitorCluster, BrokerName: group, BrokerID: role}
	h.BrokerAddr = fmt.Sprintf("%s-%d:%d", group, setup.Pick(d.Rnd, role, role, role, 0, 1), setup.BrokerPort)
	if d.Rnd.Chance(1, 2) {
		h.Identity = wire.Identity{Store: ha.StoreID(group), Boot: ha.Boot(d.Rnd.Between(1, 2))}
	}
	return h
}

func (d *Draw) visitorVersion() wire.DataVersion {
	return wire.DataVersion{StateVersion: d.Rnd.Between(1, 3), Counter: d.Rnd.Between(1, 2)}
}

// registration is a visitor's, with the one topic that it must have.
type registration struct {
	*wire.RegisterBrokerRequest
	*wire.DataVersion
	shared *wire.TopicConfig
}

func (d *Draw) visitorRegistration(spoil func(registration)) wire.Frame {
	h := d.visitor()
	h.HAServerAddr, h.HeartbeatTimeoutMillis = h.BrokerAddr+"2", setup.Pick[int64](d.Rnd, 300, 1500, 4000)
	h.EnableActingMaster = setup.Pick(d.Rnd, wire.Absent, wire.True, wire.False)
	table := wire.TopicConfigWrapper{DataVersion: d.visitorVersion(), TopicConfigTable: map[string]wire.TopicConfig{}}
	for _, topic := range []string{sharedTopic, h.BrokerName, visitorCluster}[:setup.Pick(d.Rnd, 1, 2, 3, 3, 3)] {
		table.TopicConfigTable[topic] = wire.TopicConfig{TopicName: topic, ReadQueueNums: int32(d.Rnd.Between(1, 3)), WriteQueueNums: int32(d.Rnd.Between(1, 3)),
			Perm: setup.Pick(d.Rnd, wire.PermRead|wire.PermWrite, wire.PermRead|wire.PermWrite, wire.PermRead), TopicSysFlag: int32(d.Rnd.Intn(2)),
			Order: topic == sharedTopic && d.Rnd.Chance(7, 8)}
	}
	shared := table.TopicConfigTable[sharedTopic]
	spoil(registration{&h, &table.DataVersion, &shared})
	table.TopicConfigTable[sharedTopic] = shared
	return wire.NewRequest(wire.ReqRegisterBroker, 0, &h, wire.MarshalBody(wire.RegisterBrokerBody{Topics: table}))
}

// mayVisit is false in a world with proxies, which would wait for the visitors.
func (d *Draw) mayVisit() bool { return d.setup.Proxies == 0 }

// stir lets a few visitors come, go and change before a question.
func (d *Draw) stir() {
	if !d.mayVisit() || d.setup.Certificates {
		return
	}
	for range d.Rnd.Intn(4) {
		f := d.visitorRegistration(func(registration) {})
		if d.Rnd.Chance(1, 3) {
			f = d.aboutVisitor(setup.Pick(d.Rnd, wire.ReqUnregisterBroker, wire.ReqUnregisterBroker, wire.ReqBrokerHeartbeat, wire.ReqWipeWritePerm, wire.ReqGetMemberGroup))
		}
		d.Before = append(d.Before, f)
	}
}

func stirred(draw func(*Draw) wire.Frame) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		d.stir()
		return draw(d)
	}
}

func drawRegistration(d *Draw) wire.Frame {
	d.stir()
	if d.mayVisit() && d.Rnd.Chance(1, 2) {
		return d.visitorRegistration(func(registration) {})
	}
	return d.visitorRegistration(setup.Pick(d.Rnd,
		func(h registration) { h.BrokerName = "a b" },
		func(h registration) { h.ClusterName = "a,b" },
		func(h registration) { h.BrokerAddr = "host" },
		func(h registration) { h.BrokerID = -1 },
		func(h registration) { h.HeartbeatTimeoutMillis = -1 },
		func(h registration) { h.StateVersion = -1 },
		func(h registration) { h.shared.Perm = 16 },
		func(h registration) { h.shared.ReadQueueNums = -1 },
		func(h registration) { h.BodyCRC32 = 1 },
		func(h registration) { h.Compressed = true }))
}

// aboutVisitor has the fields of any request that names a broker, a group or a topic.
func (d *Draw) aboutVisitor(code int32) wire.Frame {
	f := ask(code, d.visitor())
	f.Head.Ext.Set("topic", setup.Pick(d.Rnd, sharedTopic, "visitor-x"))
	switch code {
	case wire.ReqQueryDataVersion:
		f.Body = wire.MarshalBody(d.visitorVersion())
	case wire.ReqGetMemberGroup:
		f.Head.Ext.Set(wire.SeekerField, "seeker-"+strconv.Itoa(d.Rnd.Intn(3))+":1")
		f.Head.Ext.Set("lsExit", setup.Pick(d.Rnd, "", "", "its store is damaged"))
	}
	return f
}

func drawAboutVisitor(code int32) func(*Draw) wire.Frame {
	return stirred(func(d *Draw) wire.Frame { return d.sometimesBare(d.aboutVisitor(code)) })
}

// sometimesBare takes the fields from one request in a few.
func (d *Draw) sometimesBare(f wire.Frame) wire.Frame {
	if d.Rnd.Chance(1, 6) {
		f.SetHeader(nil)
	}
	return f
}

func drawMemberGroup(d *Draw) wire.Frame {
	if d.Rnd.Chance(1, 2) {
		return drawAboutVisitor(wire.ReqGetMemberGroup)(d)
	}
	return d.sometimesBare(ask(wire.ReqGetMemberGroup, wire.MemberGroupRequest{ClusterName: setup.Pick(d.Rnd, setup.ClusterName, setup.ClusterName, visitorCluster), BrokerName: d.anyGroup()}))
}

// anyGroup draws the name of a broker group, or the first that the world lacks.
func (d *Draw) anyGroup() string {
	return setup.GroupName(setup.Pick(d.Rnd, 0, d.Rnd.Intn(d.setup.Groups), d.Rnd.Intn(d.setup.Groups+1)))
}

// routedTopic draws a topic that has a route, or has had one, or is unknown.
func (d *Draw) routedTopic() string {
	topics := []string{setup.Topic, "NoSuchTopic", "a b"}
	if table := d.topicTables[setup.Addr(setup.BrokerNode(0, d.Rnd.Intn(d.setup.Replicas)), setup.BrokerPort)]; table != nil && d.Rnd.Chance(1, 2) {
		topics = append(topics[:1], sortedKeys(table.TopicConfigTable)...)
	}
	return setup.Pick(d.Rnd, topics...)
}

func drawRoute(d *Draw) wire.Frame {
	f := ask(wire.ReqGetRoute, wire.RouteRequest{Topic: d.routedTopic()})
	if d.mayVisit() && d.Rnd.Chance(2, 3) {
		d.stir()
		f = ask(wire.ReqGetRoute, wire.RouteRequest{Topic: setup.Pick(d.Rnd, sharedTopic, sharedTopic, "visitor-x")})
	}
	if d.Rnd.Chance(1, 4) {
		f.Head.Ext.Set(wire.AwayField, "true")
	}
	client := setup.Pick(d.Rnd, wire.Lockstep, wire.Java4, wire.Java5, wire.Go, wire.Go, wire.CPP)
	client.Announce(&f.Head)
	return f
}

func drawClusterInfo(d *Draw) wire.Frame {
	d.stir()
	f := wire.NewRequest(wire.ReqGetClusterInfo, 0, nil, nil)
	for _, field := range []string{wire.SeekersField, wire.RosterField} {
		if d.Rnd.Chance(1, 2) {
			f.Head.Ext.Set(field, "true")
		}
	}
	return f
}

func drawTopicsOfCluster(d *Draw) wire.Frame {
	d.stir()
	f := wire.NewRequest(wire.ReqTopicsByCluster, 0, nil, nil)
	f.Head.Ext.Set("cluster", setup.Pick(d.Rnd, setup.ClusterName, visitorCluster, "NoSuchCluster", ""))
	return f
}

func drawKey(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		key := func() wire.KVRequest {
			return wire.KVRequest{Namespace: setup.Pick(d.Rnd, "left", "left", orderedTopics), Key: strconv.Itoa(d.Rnd.Intn(3)), Value: strconv.Itoa(d.Rnd.Intn(1000))}
		}
		if d.Rnd.Chance(1, 2) {
			d.Before = append(d.Before, ask(wire.ReqPutKV, key()))
		}
		return d.sometimesBare(ask(code, key()))
	}
}
