package model

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/health"
	"lockstep/internal/properties"
	"lockstep/node/namesrv"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// expectation judges the answer to a request that the model has already carried out.
type expectation func(x *Exchange)

// namesrvRow carries a request out as it arrives.
type namesrvRow struct {
	code  int32
	serve func(n *nameServer, x *Exchange) expectation
	draw  func(d *Draw) wire.Frame
}

// namesrvRows has the order of the name server's dispatch table.
func namesrvRows() []namesrvRow {
	return []namesrvRow{
		{wire.ReqGetRoute, decoding((*nameServer).route), drawRoute},
		{wire.ReqGetClusterInfo, (*nameServer).clusterInfo, drawClusterInfo},

		{wire.ReqRegisterBroker, decoding((*nameServer).register), drawRegistration},
		{wire.ReqUnregisterBroker, decoding((*nameServer).unregister), drawAboutVisitor(wire.ReqUnregisterBroker)},
		{wire.ReqBrokerHeartbeat, decoding((*nameServer).heartbeat), drawAboutVisitor(wire.ReqBrokerHeartbeat)},
		{wire.ReqQueryDataVersion, decoding((*nameServer).dataVersion), drawAboutVisitor(wire.ReqQueryDataVersion)},
		{wire.ReqGetMemberGroup, decoding((*nameServer).memberGroup), drawMemberGroup},

		{wire.ReqGetAllTopics, (*nameServer).allTopics, stirred(plain(wire.ReqGetAllTopics))},
		{wire.ReqTopicsByCluster, (*nameServer).topicsOfCluster, drawTopicsOfCluster},
		{wire.ReqNamesrvSystemTopics, (*nameServer).systemTopics, stirred(plain(wire.ReqNamesrvSystemTopics))},
		{wire.ReqDeleteTopicInNamesrv, decoding((*nameServer).deleteTopic), drawAboutVisitor(wire.ReqDeleteTopicInNamesrv)},
		{wire.ReqForgetGroup, decoding((*nameServer).forgetGroup), drawAboutVisitor(wire.ReqForgetGroup)},
		{wire.ReqWipeWritePerm, (*nameServer).wipeWritePerm, drawAboutVisitor(wire.ReqWipeWritePerm)},
		{wire.ReqAddWritePerm, (*nameServer).addWritePerm, drawAboutVisitor(wire.ReqAddWritePerm)},

		{wire.ReqGetNamesrvConfig, (*nameServer).configuration, plain(wire.ReqGetNamesrvConfig)},
		{wire.ReqGetNotices, func(*nameServer, *Exchange) expectation { return allowsNoNotices }, plain(wire.ReqGetNotices)},
		{wire.ReqUpdateNamesrvConfig, func(*nameServer, *Exchange) expectation { return refusal("no key can change at run time") }, plain(wire.ReqUpdateNamesrvConfig)},
		{wire.ReqPutKV, decoding((*nameServer).changeKey), drawKey(wire.ReqPutKV)},
		{wire.ReqGetKV, decoding((*nameServer).readKey), drawKey(wire.ReqGetKV)},
		{wire.ReqDeleteKV, decoding((*nameServer).changeKey), drawKey(wire.ReqDeleteKV)},
		{wire.ReqGetKVList, decoding((*nameServer).listKeys), drawKey(wire.ReqGetKVList)},
	}
}

func init() {
	var rows []Row
	forNodes := nodeRequests(namesrv.Requests())
	for _, r := range namesrvRows() {
		rows = append(rows, Row{r.code, allowsExpected, r.draw})
		namesrvs.arrives[r.code] = func(x *Exchange) {
			x.namesrv.catchUp()
			switch {
			case slices.Contains(x.namesrv.hungUp, x.id.session):
				x.expected = func(x *Exchange) { x.Wrong("it must have closed the connection of an expired broker") }
			case forNodes[r.code] && !x.fromNode():
				x.expected = refusalWith(wire.CodeNoPermission, "the sender has no node certificate")
			default:
				x.expected = r.serve(x.namesrv, x)
			}
		}
	}
	namesrvs.declare(rows)
	namesrvs.address = func(d *Draw) string {
		d.Node = setup.NamesrvNode(d.Rnd.Intn(d.setup.Namesrvs))
		return setup.Addr(d.Node, setup.NamesrvPort)
	}
	namesrvs.patience = func(x *Exchange) time.Duration {
		if _, watches := x.Request.Head.Ext.Get(wire.WatchField); watches { // a later watch replaces it
			return 0
		}
		return 5 * time.Second // for a save of the keys
	}
}

func allowsExpected(x *Exchange) {
	x.expected(x)
	x.SkipIf(x.namesrv.lost)
}

func decoding[H any](serve func(*nameServer, *Exchange, *H) expectation) func(*nameServer, *Exchange) expectation {
	return func(n *nameServer, x *Exchange) expectation {
		var h H
		if x.Request.Header(&h) != nil {
			return malformed
		}
		return serve(n, x, &h)
	}
}

var malformed expectation = (*Exchange).refusesMalformed

// refusal allows any code but that of success.
func refusal(why string) expectation {
	return func(x *Exchange) { x.RefusesIf(Known(true), wire.CodeSystemError, why) }
}

func refusalWith(code int32, why string) expectation {
	return func(x *Exchange) {
		if x.Answer.Head.Code != code {
			x.Wrong("allowed is only %s, because %s", wire.ResponseName(code), why)
		}
	}
}

// success allows one answer. The header and the body may be nil.
func success(header wire.Ext, body any) expectation {
	var text []byte
	if body != nil {
		text = wire.MarshalBody(body)
	}
	return func(x *Exchange) { x.says(header, text) }
}

// says demands a success with exactly this header and body.
func (x *Exchange) says(header wire.Ext, body []byte) {
	if x.Succeeded() && (!sameFields(x.Answer.Head.Ext, header) || !bytes.Equal(x.Answer.Body, body)) {
		x.Wrong("allowed is %s%s", describe("", &wire.Frame{Head: wire.Head{Ext: header}}), difference(x.Answer.Body, body))
	}
}

// difference shows where a long body differs from the allowed one.
func difference(got, want []byte) string {
	const context = 60
	if bytes.Equal(got, want) {
		return " with that body"
	}
	i := 0
	for i < min(len(got), len(want)) && got[i] == want[i] {
		i++
	}
	near := func(b []byte) string { return printable(string(b[max(0, i-context):]), 2*context) }
	return " with `" + near(want) + "` in place of `" + near(got) + "`"
}

func legalNames(names ...string) bool {
	const longest = 255
	return !slices.ContainsFunc(names, func(s string) bool {
		return s == "" || len(s) > longest || strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || strings.ContainsRune("\"\\,\x7f\ufffd", r) })
	})
}

func (n *nameServer) topicList(cluster string) expectation {
	list := wire.TopicList{}
	for _, g := range n.running() {
		if cluster == "" || g.cluster == cluster {
			list.TopicList = slices.AppendSeq(list.TopicList, maps.Keys(g.topics))
		}
	}
	slices.Sort(list.TopicList)
	list.TopicList = slices.Compact(list.TopicList)
	return success(nil, list)
}

func (n *nameServer) allTopics(*Exchange) expectation { return n.topicList("") }

func (n *nameServer) topicsOfCluster(x *Exchange) expectation {
	if cluster := x.field("cluster"); legalNames(cluster) {
		return n.topicList(cluster)
	}
	return malformed
}

func (n *nameServer) systemTopics(*Exchange) expectation {
	list := wire.TopicList{}
	for _, g := range slices.Backward(n.running()) {
		list.TopicList, list.BrokerAddr = append(list.TopicList, g.cluster, g.name), g.members[0].BrokerAddr
	}
	slices.Sort(list.TopicList)
	list.TopicList = slices.Compact(list.TopicList)
	return success(nil, list)
}

func (n *nameServer) deleteTopic(_ *Exchange, h *wire.DeleteTopicInNamesrvRequest) expectation {
	if !legalNames(h.Topic) {
		return malformed
	}
	for _, g := range n.groups {
		if h.ClusterName == "" || g.cluster == h.ClusterName {
			delete(g.topics, h.Topic)
			delete(g.keyed, h.Topic)
		}
	}
	return success(nil, nil)
}

func (n *nameServer) forgetGroup(_ *Exchange, h *wire.ForgetGroupRequest) expectation {
	if g := n.groups[h.BrokerName]; g != nil && len(g.members) > 0 {
		return refusal("the group has a registered broker")
	} else if g != nil {
		clear(g.keyed)
	}
	delete(n.enrolled, h.BrokerName)
	n.retired = append(without(n.retired, h.BrokerName), h.BrokerName)
	n.seekers = slices.DeleteFunc(n.seekers, func(s seeker) bool { return s.BrokerName == h.BrokerName })
	return saved
}

func without(list []string, name string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(other string) bool { return other == name })
}

// saved is the answer to a change that waits for the disk.
func saved(x *Exchange) {
	x.RefusesIf(Maybe(!x.Calm(x.name, x.Asked)), wire.CodeSystemError, "")
	x.says(nil, nil)
}

func (n *nameServer) wipeWritePerm(x *Exchange) expectation {
	return n.changePerms(x, "wipeTopicCount", func(perm int32) int32 { return perm &^ wire.PermWrite })
}

func (n *nameServer) addWritePerm(x *Exchange) expectation {
	return n.changePerms(x, "addTopicCount", func(int32) int32 { return wire.PermRead | wire.PermWrite })
}

func (n *nameServer) changePerms(x *Exchange, counter string, change func(int32) int32) expectation {
	if !legalNames(x.field("brokerName")) {
		return malformed
	}
	count := 0
	if g := n.groups[x.field("brokerName")]; g != nil {
		g.setPerms(change)
		for name, t := range g.keyed {
			t.Perm = change(t.Perm)
			g.keyed[name] = t
			if len(g.members) == 0 { // a timer decides whether the server still knows the group
				n.inherited[[2]string{name, g.name}], g.keyedKnown = true, false
				delete(g.keyed, name)
			}
		}
		count = len(g.topics)
	}
	return success(wire.Ext{{Key: counter, Value: strconv.Itoa(count)}}, nil)
}

func (n *nameServer) configuration(*Exchange) expectation {
	lines := properties.Format(&n.o)
	return func(x *Exchange) { x.says(nil, []byte(strings.Join(lines, "\n")+"\n")) }
}

// allowsNoNotices is for a server without a log. A simulated one has no warnings about its files.
func allowsNoNotices(x *Exchange) {
	var got health.Notices
	if !x.Succeeded() {
		return
	}
	if err := json.Unmarshal(x.Answer.Body, &got); err != nil {
		x.Wrong("its body does not decode: %v", err)
	}
	if x.proxy != nil { // it counts what its clients do
		got.Refusals, got.NearlyFull = nil, nil
	}
	OneOf(x, "the notices", got, health.Notices{})
}

func (n *nameServer) changeKey(x *Exchange, h *wire.KVRequest) expectation {
	if h.Namespace == "" || h.Key == "" {
		return malformed
	}
	key, value := storedKey{h.Namespace, h.Key}, &h.Value
	if x.Request.Head.Code == wire.ReqDeleteKV {
		value = nil
	}
	n.keys[key] = []*string{value}
	n.file.keys[key] = append(slices.Clone(valuesOf(n.file.keys, key)), value)
	return func(x *Exchange) {
		saved(x)
		if i := slices.Index(n.file.keys[key], value); i > 0 && x.Answer.Head.Code == wire.CodeSuccess {
			n.file.keys[key] = n.file.keys[key][i:]
		}
	}
}

func valuesOf[K comparable](keys map[K][]*string, key K) []*string {
	if values := keys[key]; values != nil {
		return values
	}
	return []*string{nil}
}

// hasValue demands one of the values of a key.
func (x *Exchange) hasValue(key string, got string, found bool, values []*string) {
	if !slices.ContainsFunc(values, func(v *string) bool { return found == (v != nil) && (v == nil || *v == got) }) {
		x.Wrong("allowed for the key %s is %s", key, wire.MarshalBody(values))
	}
}

func (n *nameServer) readKey(_ *Exchange, h *wire.KVRequest) expectation {
	if h.Namespace == "" || h.Key == "" {
		return malformed
	}
	values := valuesOf(n.keys, storedKey{h.Namespace, h.Key})
	return func(x *Exchange) {
		x.RefusesIf(Maybe(true), wire.CodeQueryNotFound, "")
		got, found := Header[wire.KVResponse](x)
		x.hasValue(h.Key, got.Value, found, values)
	}
}

func (n *nameServer) listKeys(_ *Exchange, h *wire.KVRequest) expectation {
	if h.Namespace == "" {
		return malformed
	}
	keys := n.keysIn(h.Namespace)
	return func(x *Exchange) {
		x.RefusesIf(Maybe(true), wire.CodeQueryNotFound, "")
		got, found := Body[wire.KVTable](x)
		Is(x, "whether it lists keys", len(got.Table) > 0, found)
		x.hasKeys(got.Table, keys)
	}
}

// keysIn has the values that the keys of a namespace may have.
func (n *nameServer) keysIn(space string) map[string][]*string {
	keys := map[string][]*string{}
	for key, values := range n.keys {
		if key.space == space {
			keys[key.key] = values
		}
	}
	return keys
}

func (x *Exchange) hasKeys(got map[string]string, keys map[string][]*string) {
	for _, key := range slices.Concat(sortedKeys(got), sortedKeys(keys)) {
		value, listed := got[key]
		x.hasValue(key, value, listed, valuesOf(keys, key))
	}
}
