package main

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/node/host/launcher"
	"lockstep/node/namesrv"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
)

// walkRequest has the fields and body members of most requests, so that it would take effect.
func walkRequest(code int32) wire.Frame {
	f := wire.NewRequest(code, 0, nil, []byte(`{"clientID":"c","consumerDataSet":[{"groupName":"G"}],"consumerGroup":"G","group":"G","groupName":"G","password":"planted",`+
		`"topicConfigList":[{"topicName":"T"}],"groupConfigList":[{"groupName":"G"}],"acks":[{"c":"G","t":"T"}]}`))
	f.Head.Language = "JAVA"
	for value, keys := range map[string]string{
		"T": "topic b", "G": "consumerGroup producerGroup group groupName a", "TBW102": "defaultTopic c", "broker-a": "brokerName", "LocalCluster": "clusterName cluster",
		"0": "queueId sysFlag bornTimestamp flag e f g h offset queueOffset timestamp delayLevel suspendTimeoutMillis subVersion", "SINGLE_TAG": "topicFilterType",
		"2": "defaultTopicQueueNums d readQueueNums writeQueueNums perm commitOffset maxMsgNums brokerId", "app": "username namespace key value clientID",
	} {
		for key := range strings.FieldsSeq(keys) {
			f.Head.Ext.Set(key, value)
		}
	}
	return f
}

// port is a remoting port and its dispatch table.
type port struct {
	kind, addr string
	rows       []acl.Request
}

func (c *secureCluster) remotingPorts() (ports []port) {
	tables := map[string][]acl.Request{"broker": broker.Requests(), "controller": controller.Requests(), "namesrv": namesrv.Requests(), "proxy": namesrv.Requests()}
	for _, n := range c.plan.Nodes {
		if ports = append(ports, port{n.Kind, join(launcher.Host, n.Port), tables[n.Kind]}); n.Kind == "proxy" {
			ports = append(ports, port{n.Kind, join(launcher.Host, n.Port+1), tables["broker"]})
		}
	}
	return ports
}

// state is what the administrator sees of everything that a request could change.
func (c *secureCluster) state() string {
	queries := map[string][]int32{
		"broker": {wire.ReqGetAllTopicConfig, wire.ReqGetAllGroupConfig, wire.ReqGetAllConsumerOffset, wire.ReqGetConsumerList, wire.ReqGetBrokerConfig,
			wire.ReqListUsers, wire.ReqListACLs, wire.ReqGetEpochCache}, // the epochs have the log's end
		"namesrv":    {wire.ReqGetRoute, wire.ReqGetAllTopics, wire.ReqGetKVList, wire.ReqGetNamesrvConfig},
		"controller": {wire.ReqGetReplicaInfo, wire.ReqGetControllerConfig, wire.ReqGetAudit},
	}
	var state strings.Builder
	for _, p := range c.remotingPorts() {
		for _, code := range queries[p.kind] {
			f, err := clientOf(c.admin).Call(p.addr, walkRequest(code))
			if !f.Head.Response() || f.Head.Code == wire.CodeNoPermission {
				c.t.Fatalf("%s, code %d: %v", p.kind, code, err)
			}
			fmt.Fprintf(&state, "%s %d: %d %s\n", p.addr, code, f.Head.Code, f.Body)
		}
	}
	return state.String()
}

// walk sends every request of every table, so it also covers rows that are added later.
func (c *secureCluster) walk() {
	all := func(acl.Right) bool { return true }
	var before string
	until(c.t, "the state is at rest", func() bool {
		previous := before
		before = c.state()
		return before == previous
	})
	for _, p := range c.remotingPorts() {
		c.walkPort(p, c.user("", ""), all)
		c.walkPort(p, c.user("admin", "wrong-secret"), all)
		c.walkPort(p, c.user("unknown", testSecret), all)
		c.walkPort(p, c.user("weak", testSecret), all)
		c.walkPort(p, c.user("careful", testSecret), func(r acl.Right) bool { return r == acl.DataLoss })
		c.walkPort(p, c.admin, func(r acl.Right) bool { return r == acl.Node || r == acl.Relay })
	}
	if after := c.state(); after != before {
		c.t.Errorf("refused requests changed the cluster from\n%s\nto\n%s", before, after)
	}
	c.wantNoSecret("a query", before)
}

func (c *secureCluster) walkPort(p port, as remoting.Credentials, lacks func(acl.Right) bool) {
	conn, err := clientOf(as).Dial(p.addr)
	noError(c.t, err)
	defer conn.Close()
	for _, row := range append(slices.Clip(p.rows), acl.Request{Code: 9999, Name: "no row", Right: acl.AnyUser}) {
		if !lacks(row.Right) {
			continue
		}
		f, err := conn.Call(walkRequest(row.Code))
		ok := f.Head.Code == wire.CodeNoPermission && strings.HasPrefix(f.Head.Remark, acl.DeniedRemark) && len(f.Body) == 0
		switch {
		case row.Code == wire.ReqGetRoute || row.Code == wire.ReqGetClusterInfo: // the list in docs/reference/access.md
			ok = err == nil
		case row.Right == acl.AnyUser && as.AccessKey == "weak", strings.HasPrefix(f.Head.Remark, "this is a proxy"):
			ok = f.Head.Code != wire.CodeSuccess
		}
		if !ok {
			c.t.Errorf("%s %s, code %d (%s) as %q: %v", p.kind, p.addr, row.Code, row.Name, as.AccessKey, err)
		}
		if row.Code == wire.ReqSendBack {
			c.wantSilentSendBack(conn)
		}
	}
}

// wantSilentSendBack relies on refusals coming in the order of their requests.
func (c *secureCluster) wantSilentSendBack(conn *remoting.Conn) {
	fromGo, fromJava := walkRequest(wire.ReqSendBack), walkRequest(wire.ReqSendBack)
	fromGo.Head.Language, fromGo.Head.Opaque, fromJava.Head.Opaque = wire.LanguageGo, -1, -2
	noError(c.t, conn.Send(fromGo, fromJava))
	if f, err := conn.Receive(); err != nil || f.Head.Opaque != fromJava.Head.Opaque {
		c.t.Errorf("a Go client's refused send-back was answered: %+v, %v", f.Head, err)
	}
}
