package model

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// membership is what the heartbeats on one connection say of one client in one group. A heartbeat that
// says something else begins another one.
type membership struct {
	wire.ConsumerData // of a producer, only the group's name
	wire.Connection
	producer    bool
	session     node.SessionID
	fingerprint int64
	// The broker may have it from the request with the number entered on, and until the one with the number left.
	// It surely has it from sure on. The last two are 0 until then.
	entered, left, sure int
	heard, sureAt       int64 // when the last heartbeat arrived, and the last that the broker has accepted
	noticed             int   // the number of requests before the last notice of a change of its group
	connectedAt         int   // and before its connection was last seen open
	// refreshed is the number of its last heartbeat, and doubtedAfter that of the last request that may have ended it.
	refreshed, doubtedAfter int
}

// clients has a broker's registrations, and the changes of groups whose notices are not due yet.
type clients struct {
	all     []*membership
	changes []groupChange
}

type groupChange struct {
	group  string
	number int
	at     int64
}

func (c *clients) where(match func(*membership) bool) (found []*membership) {
	for _, r := range c.all {
		if match(r) {
			found = append(found, r)
		}
	}
	return found
}

// displaced reports that another member of the group has sent a later heartbeat on the member's connection. A pull does not
// name its client, so the broker then waits for the next heartbeat, also if that other member has left.
func (c *clients) displaced(r *membership) bool {
	return slices.ContainsFunc(c.all, func(o *membership) bool {
		return o.session == r.session && o.GroupName == r.GroupName && !o.producer && max(o.entered, o.refreshed) > max(r.entered, r.refreshed)
	})
}

func (r *membership) isOf(group, client string, producer bool) bool {
	return r.GroupName == group && r.ClientID == client && r.producer == producer
}

// leave ends a registration. If its client was surely a member and is none now, the others are owed a notice.
func (c *clients) leave(r *membership, number int, now int64) {
	r.left = number + 1
	stays := c.where(func(o *membership) bool { return o.left == 0 && o.isOf(r.GroupName, r.ClientID, r.producer) })
	if r.sure != 0 && !r.producer && len(stays) == 0 {
		c.changes = append(c.changes, groupChange{r.GroupName, r.connectedAt, now})
	}
}

// dropClosed ends the registrations of closed connections.
func (m *Model) dropClosed(p *process) {
	c, host := &p.broker.clients, m.world.Node(p.name)
	for _, r := range c.all {
		if r.left != 0 {
			continue
		}
		if _, open := host.Peer(r.session); open {
			r.connectedAt = m.arrivals
		} else {
			// The last request may have come first. It has if the connection was open at its arrival.
			c.leave(r, max(m.arrivals-1, r.connectedAt), m.world.Now())
		}
	}
}

func noteHeartbeat(x *Exchange) {
	var data wire.HeartbeatData
	if wire.UnmarshalBody(x.Request.Body, &data) != nil {
		return
	}
	peer, _ := x.world.Node(x.name).Peer(x.id.session)
	sender := wire.Connection{ClientAddr: peer.Addr, ClientID: data.ClientID, Language: x.Request.Head.Language, Version: x.Request.Head.Version}
	x.wantsSubscriptions = Known(data.HeartbeatFingerprint == 0)
	for _, p := range data.ProducerDataSet {
		x.enter(&membership{ConsumerData: wire.ConsumerData{GroupName: p.GroupName}, Connection: sender, producer: true}, false)
	}
	for _, consumer := range data.ConsumerDataSet {
		x.enter(&membership{ConsumerData: consumer, Connection: sender, fingerprint: data.HeartbeatFingerprint}, data.WithoutSub)
		for _, s := range consumer.Subscriptions {
			x.noteFilter(consumer.GroupName, s.Topic, s.ExpressionType, s.SubString)
		}
	}
}

// enter takes one group of a heartbeat. A light heartbeat keeps the subscriptions that the broker has of its client.
func (x *Exchange) enter(r *membership, light bool) {
	c := &x.broker.clients
	r.session, r.entered, r.heard, r.connectedAt = x.id.session, x.Number, x.Asked, x.Number
	earlier := c.where(func(o *membership) bool { return o.left == 0 && o.isOf(r.GroupName, r.ClientID, r.producer) })
	if light {
		known := Known(false)
		r.Subscriptions = nil
		if len(earlier) > 0 {
			last := earlier[len(earlier)-1]
			r.Subscriptions = last.Subscriptions
			known = Holds(earlier, func(o *membership) bool { return o.fingerprint == r.fingerprint })
			known.Always = known.Always && len(earlier) == 1 && x.surely(last)
		}
		x.wantsSubscriptions = x.wantsSubscriptions.Or(known.Not())
		if !known.Ever {
			r.fingerprint = 0
		}
	}
	for _, o := range earlier {
		switch {
		case o.session != r.session: // the broker may replace it
			o.sure, o.doubtedAfter = 0, x.Number
		case sameJSON(o.ConsumerData, r.ConsumerData) && o.Connection == r.Connection && o.fingerprint == r.fingerprint:
			o.heard, o.refreshed = r.heard, x.Number
			x.entered = append(x.entered, o)
		default: // it ends once the broker has accepted the new one
			o.sure, o.doubtedAfter = 0, x.Number
		}
	}
	if len(x.entered) > 0 && x.entered[len(x.entered)-1].isOf(r.GroupName, r.ClientID, r.producer) {
		return
	}
	x.joins = x.joins || len(earlier) == 0 && !r.producer
	c.all, x.entered = append(c.all, r), append(x.entered, r)
}

func sameJSON[T any](a, b T) bool { return bytes.Equal(wire.MarshalBody(a), wire.MarshalBody(b)) }

func allowsHeartbeat(x *Exchange, data *wire.HeartbeatData) {
	x.writes() // a new subscription waits for its record
	x.RefusesIf(Known(data.ClientID == "" || len(data.ClientID) > longestClientID), wire.CodeInvalidParameter, "the client id is illegal")
	got, ok := Header[wire.ClientHeartbeatResponse](x)
	if !ok {
		return
	}
	Is(x, "the support of light heartbeats", got.HeartbeatV2, true)
	x.tells("the wish for subscriptions", got.SubChange, x.wantsSubscriptions)
	if x.world.Now() == x.Answered {
		x.accepted()
	}
}

// tells demands that a flag of the answer agrees with a fact.
func (x *Exchange) tells(what string, got bool, fact Fact) {
	if got && !fact.Ever || !got && fact.Always {
		x.Wrong("%s is %t, and allowed is only %t", what, got, !got)
	}
}

// accepted makes the registrations of an answered heartbeat sure.
func (x *Exchange) accepted() {
	c := &x.broker.clients
	for _, r := range x.entered {
		unknownGroup := !r.producer && (absent(x.usableGroup(r.GroupName)).Ever || !x.options().AutoCreateSubscriptionGroup && x.skipped)
		if r.left != 0 || unknownGroup || r.doubtedAfter > x.Number {
			continue
		}
		for _, o := range c.all {
			if o != r && o.left == 0 && o.session == r.session && o.isOf(r.GroupName, r.ClientID, r.producer) {
				o.left = x.Number
			}
		}
		if r.sure == 0 && x.joins && r.entered == x.Number && len(x.entered) == 1 {
			c.changes = append(c.changes, groupChange{r.GroupName, x.Number, x.Asked})
		}
		r.sure, r.sureAt = cmp.Or(r.sure, x.Number), max(r.sureAt, x.Asked)
	}
}

// noteUnregister doubts the client's registrations. Its answer ends those of its connection.
func noteUnregister(x *Exchange) {
	var h wire.UnregisterClientRequest
	if x.Request.Header(&h) != nil {
		return
	}
	for _, r := range x.broker.clients.all {
		if r.left == 0 && (r.isOf(h.ConsumerGroup, h.ClientID, false) || r.isOf(h.ProducerGroup, h.ClientID, true)) {
			x.joins = x.joins || r.session == x.id.session && !r.producer && x.surely(r)
			r.sure, r.doubtedAfter = 0, x.Number
			if r.session == x.id.session {
				x.entered = append(x.entered, r)
			}
		}
	}
}

func allowsUnregister(x *Exchange, _ *wire.UnregisterClientRequest) {
	if !x.Succeeded() {
		return
	}
	c := &x.broker.clients
	for _, r := range x.entered {
		if r.left != 0 || r.refreshed > x.Number { // it has registered again since
			continue
		}
		if x.joins {
			r.sure, r.connectedAt = x.Number, x.Number
		}
		c.leave(r, x.Number-1, x.Asked)
	}
}

// surely reports whether the broker must have had a registration during the whole exchange.
func (x *Exchange) surely(r *membership) bool {
	age := time.Duration(cmp.Or(x.Answered, x.Asked) - r.sureAt)
	kept := age < x.options().ClientExpiry*8/10 && !x.clockDisturbed()
	return r.sure != 0 && r.sure < x.Number && (r.left == 0 || r.left > x.Until+1) && kept
}

func (x *Exchange) clockDisturbed() bool {
	errors := judge.Faults(x.truth.Truth).Clocks(x.world.Now(), func(name string) bool { return name == x.name })
	return errors.FastPPM+errors.SlowPPM > 100_000
}

// members returns the registrations that the broker must have had during the exchange, and those that it may have had.
func (x *Exchange) members(match func(*membership) bool) (must, may []*membership) {
	expiry := x.options().ClientExpiry
	for _, r := range x.broker.clients.where(match) {
		expired := time.Duration(x.Asked-r.heard) > expiry+expiry/5+time.Second && x.Calm(x.name, r.heard) && !x.clockDisturbed()
		if r.entered <= x.Until && (r.left == 0 || r.left > x.Number) && !expired {
			may = append(may, r)
		}
		if x.surely(r) {
			must = append(must, r)
		}
	}
	return must, may
}

func (x *Exchange) consumers(group string) (must, may []*membership) {
	return x.members(func(r *membership) bool { return r.GroupName == group && !r.producer })
}

func (x *Exchange) producers(group string) (must, may []*membership) {
	return x.members(func(r *membership) bool { return r.GroupName == group && r.producer })
}

// nobody is the fact that a group has no member.
func nobody(must, may []*membership) Fact { return Fact{len(must) == 0, len(may) == 0} }

func clientIDs(all []*membership) []string {
	return sortedSet(each(all, func(r *membership) string { return r.ClientID }))
}

func allowsConsumerList(x *Exchange, h *wire.ConsumerGroupRequest) {
	must, may := x.consumers(h.ConsumerGroup)
	x.RefusesIf(nobody(must, may), wire.CodeSystemError, "the group has no member")
	if got, ok := Body[wire.ConsumerList](x); ok {
		Lists(x, "the list", got.ConsumerIDs, clientIDs(must), clientIDs(may))
	}
}

func (x *Exchange) listsConnections(got []wire.Connection, must, may []*membership) {
	text := func(c *wire.Connection) string { return string(wire.MarshalBody(*c)) }
	ofClient := func(r *membership) string { return text(&r.Connection) }
	var listed []string
	for i := range got {
		listed = append(listed, text(&got[i]))
	}
	Lists(x, "the list of connections", listed, each(must, ofClient), each(may, ofClient))
}

// Java's enumerations. The C++ client sends their ordinals.
var (
	consumeTypes   = []string{wire.ConsumeActively, wire.ConsumePassively, wire.ConsumePop}
	messageModels  = []string{wire.ModelBroadcasting, wire.ModelClustering}
	startingPoints = []string{
		wire.ConsumeFromLast, "CONSUME_FROM_LAST_OFFSET_AND_FROM_MIN_WHEN_BOOT_FIRST", "CONSUME_FROM_MIN_OFFSET",
		"CONSUME_FROM_MAX_OFFSET", wire.ConsumeFromFirst, wire.ConsumeFromTime,
	}
)

func enumName(text string, byOrdinal []string) string {
	if i, err := strconv.ParseUint(text, 10, 8); err == nil && int(i) < len(byOrdinal) {
		return byOrdinal[i]
	}
	return text
}

func (r *membership) broadcasts() bool {
	return enumName(r.MessageModel, messageModels) == wire.ModelBroadcasting
}

func (r *membership) subscription(topic string) *wire.SubscriptionData {
	if i := slices.IndexFunc(r.Subscriptions, func(s wire.SubscriptionData) bool { return s.Topic == topic }); i >= 0 {
		return &r.Subscriptions[i]
	}
	return nil
}

func subscribedTopics(all []*membership) (topics []string) {
	for _, r := range all {
		for _, s := range r.Subscriptions {
			topics = append(topics, s.Topic)
		}
	}
	return sortedSet(topics)
}

// showsSubscription demands the subscription of some member, or none if no member must have one. got may be nil.
func (x *Exchange) showsSubscription(group, topic string, got *wire.SubscriptionData) {
	must, may := x.consumers(group)
	if got == nil {
		if slices.Contains(subscribedTopics(must), topic) {
			x.Wrong("it lacks the subscription of %s", topic)
		}
		return
	}
	brief := func(s *wire.SubscriptionData) string {
		return strings.Join([]string{s.Topic, cmp.Or(s.ExpressionType, wire.ExpressionTag), s.SubString, strconv.FormatBool(s.ClassFilterMode)}, " ")
	}
	ofTopic := func(r *membership) *wire.SubscriptionData { return r.subscription(topic) }
	OneOf(x, "the subscription", brief(got), each(each(may, ofTopic), brief)...)
	// Members with one filter share it, and the version of any heartbeat may stay with it.
	past := x.broker.clients.where(func(r *membership) bool { return r.GroupName == group })
	OneOf(x, "its version", got.SubVersion, each(each(past, ofTopic), func(s *wire.SubscriptionData) int64 { return s.SubVersion })...)
	sets := each(each(past, ofTopic), func(s *wire.SubscriptionData) string { return strings.Join(s.TagsSet, " ") })
	OneOf(x, "its set of tags", strings.Join(got.TagsSet, " "), sets...)
	var codes []int32
	for _, tag := range got.TagsSet {
		codes = append(codes, javaHash(tag))
	}
	Lists(x, "its set of codes", got.CodeSet, codes, nil)
}

func allowsConsumerConnections(x *Exchange, h *wire.ConsumerGroupRequest) {
	must, may := x.consumers(h.ConsumerGroup)
	x.RefusesIf(nobody(must, may), wire.CodeConsumerNotOnline, "the group has no member")
	got, ok := Body[wire.ConsumerConnection](x)
	if !ok {
		return
	}
	x.listsConnections(got.ConnectionSet, must, may)
	past := x.broker.clients.where(func(r *membership) bool { return r.GroupName == h.ConsumerGroup && !r.producer })
	OneOf(x, "the kind of the group", [3]string{got.ConsumeType, got.MessageModel, got.ConsumeFromWhere}, each(past, func(r *membership) [3]string {
		return [3]string{enumName(r.ConsumeType, consumeTypes), enumName(r.MessageModel, messageModels), enumName(r.ConsumeFromWhere, startingPoints)}
	})...)
	topics := slices.Sorted(maps.Keys(got.SubscriptionTable))
	Lists(x, "the table of subscriptions", topics, subscribedTopics(must), subscribedTopics(may))
	for _, topic := range topics {
		x.showsSubscription(h.ConsumerGroup, topic, new(got.SubscriptionTable[topic]))
	}
}

func allowsSubscription(x *Exchange, h *wire.GroupTopicRequest) {
	if got, ok := Body[wire.GroupSubscription](x); ok {
		Is(x, "the subject", wire.GroupTopicRequest{Group: got.Group, Topic: got.Topic}, *h)
		x.showsSubscription(h.Group, h.Topic, got.Subscription)
	}
}

func allowsProducerConnections(x *Exchange, h *wire.ProducerGroupRequest) {
	must, may := x.producers(h.ProducerGroup)
	x.RefusesIf(nobody(must, may), wire.CodeSystemError, "the group has no member")
	if got, ok := Body[wire.ProducerConnection](x); ok {
		x.listsConnections(got.ConnectionSet, must, may)
	}
}

func allowsAllProducers(x *Exchange) {
	got, ok := Body[wire.ProducerTable](x)
	if !ok {
		return
	}
	must, may := x.members(func(r *membership) bool { return r.producer })
	groupOf, groups := func(r *membership) string { return r.GroupName }, slices.Sorted(maps.Keys(got.Groups))
	Lists(x, "the table", groups, each(must, groupOf), each(may, groupOf))
	for _, group := range groups {
		must, may = x.producers(group)
		var ids []string
		for _, p := range got.Groups[group] {
			ids = append(ids, p.ClientID)
			x.listsConnections([]wire.Connection{{ClientAddr: p.Addr, ClientID: p.ClientID, Language: p.Language, Version: p.Version}}, nil, may)
			x.Within("the time of a heartbeat", p.HeartbeatMillis, Span{x.wall().Least - 2*x.options().ClientExpiry.Milliseconds(), x.wall().Most})
		}
		Lists(x, "the group "+group, ids, clientIDs(must), clientIDs(may))
	}
}

// callsClient names the refusals of a request that the broker hands to a client, and demands that a success has reached it.
func (x *Exchange) callsClient(match func(*membership) bool) bool {
	if x.calledOn == 0 {
		x.RefusesIf(nobody(x.members(match)), wire.CodeSystemError, "the client is not connected")
	} else { // a broker that was held up may see the time-out first
		x.RefusesIf(Maybe(!x.clientAnswered || x.truth.Troubled(x.name, x.Asked)), wire.CodeSystemError, "")
	}
	if !x.Succeeded() {
		return false
	}
	if _, may := x.members(match); !slices.ContainsFunc(may, func(r *membership) bool { return r.session == x.calledOn }) {
		x.Wrong("the client has not got the request")
	}
	Is(x, "the client's answer", string(x.Answer.Body), x.clientSaid)
	return true
}

// seeCall notes a request that a broker makes of a client.
func (m *Model) seeCall(p *process, id requestID, f *wire.Frame) {
	switch f.Head.Code {
	case wire.ReqConsumerIDsChanged:
		group, _ := f.Head.Ext.Get("consumerGroup")
		for _, r := range p.broker.clients.all {
			if r.session == id.session && r.GroupName == group {
				r.noticed = m.arrivals
			}
		}
	case wire.ReqGetConsumerRunningInfo, wire.ReqConsumeDirectly, wire.ReqPushReply:
		waits := func(x *Exchange) bool { return x.awaits(f) && m.connected(p.name, x.id.session) }
		if i := slices.IndexFunc(p.open, waits); i >= 0 {
			p.open[i].calledOn, p.open[i].call = id.session, id.opaque
		}
	}
}

// awaits reports whether a request to a client may be made for this exchange. A master that was elected again may have
// forwarded a request to itself. The call then belongs to the copy.
func (x *Exchange) awaits(call *wire.Frame) bool {
	return x.calledOn == 0 && !x.PassedOn && x.causes(call)
}

// causes reports whether a request to a client carries what this one has asked for.
func (x *Exchange) causes(call *wire.Frame) bool {
	same := func(key string) bool {
		asked, _ := x.Request.Head.Ext.Get(key)
		passed, _ := call.Head.Ext.Get(key)
		return asked == passed
	}
	switch x.Request.Head.Code {
	case wire.ReqSendReply, wire.ReqSendReplyV2:
		return call.Head.Code == wire.ReqPushReply && bytes.Equal(call.Body, x.Request.Body)
	case wire.ReqConsumeDirectly:
		text, _ := x.Request.Head.Ext.Get("msgId")
		id, _ := wire.ParseOffsetMessageID(text)
		_, m, found := x.messageAt(id.Offset)
		return same("msgId") && same("clientId") && same("consumerGroup") && (!found || bytes.Equal(call.Body, x.log().Raw(m.At)))
	}
	return call.Head.Code == x.Request.Head.Code && same("clientId") && same("consumerGroup")
}

// seeClientAnswer notes a client's answer to a call.
func (p *process) seeClientAnswer(id requestID, f *wire.Frame) {
	for _, x := range p.open {
		if x.calledOn == id.session && x.call == id.opaque {
			x.clientAnswered, x.clientSaid = f.Head.Code == wire.CodeSuccess, string(f.Body)
		}
	}
}

func allowsRunningInfo(x *Exchange, h *wire.ConsumerRunningInfoRequest) {
	x.callsClient(func(r *membership) bool { return r.isOf(h.ConsumerGroup, h.ClientID, false) })
}

func allowsDirectConsumption(x *Exchange, h *wire.ConsumeDirectlyRequest) {
	id, err := wire.ParseOffsetMessageID(h.MsgID)
	x.RefusesIf(x.readable(id.Offset).Not().Or(Known(err != nil)), wire.CodeSystemError, "there is no such message")
	x.callsClient(func(r *membership) bool { return r.isOf(h.ConsumerGroup, h.ClientID, false) })
}

func allowsReply(x *Exchange, h *wire.SendMessageRequest) {
	x.RefusesIf(absent(x.topic(h.Topic)).And(x.isTemplate(h.DefaultTopic).Not()), wire.CodeTopicNotExist, "the topic does not exist")
	x.RefusesIf(Known(h.Batch || len(x.Request.Body) > x.options().MaxMessageSize), wire.CodeMessageIllegal, "a reply is one message")
	to := judge.Property(h.Properties, wire.PropReplyTo)
	if x.callsClient(func(r *membership) bool { return r.producer && r.ClientID == to }) {
		got, _ := Header[wire.SendMessageResponse](x)
		o := x.options()
		Is(x, "the answer", got, wire.SendMessageResponse{MsgID: "0", QueueID: max(h.QueueID, 0), Region: o.RegionID, TraceOn: strconv.FormatBool(o.TraceOn)})
	}
}

func allowsFilterCheck(x *Exchange, body *wire.CheckClientRequest) {
	if s := body.Subscription; s != nil {
		x.refusesFilter(parseFilter(s.ExpressionType, s.SubString))
	}
	x.Succeeded()
}

// noticeLimit is how long the notice of a change of a group may take. Those of a burst are merged for a second.
const noticeLimit = 3 * time.Second

// sweepClients demands that the members of a group hear of each client that joins or leaves it.
func (m *Model) sweepClients(p *process) {
	m.dropClosed(p)
	c, now := &p.broker.clients, m.world.Now()
	c.changes = slices.DeleteFunc(c.changes, func(change groupChange) bool {
		if now < change.at+int64(noticeLimit) {
			return false
		}
		members := c.where(func(r *membership) bool { return r.GroupName == change.group && !r.producer })
		x := &Exchange{Model: m, process: p, Number: change.number, Until: m.arrivals, Answered: now}
		silent := Holds(x.usableGroup(change.group), func(g *wire.SubscriptionGroupConfig) bool { return g == nil || !g.NotifyConsumerIDsChangedEnable })
		disturbed := !m.Calm(p.name, change.at) || m.world.Node(p.name).Stopping() // It may forward for minutes after its stop.
		if silent.Ever || disturbed || slices.ContainsFunc(members, (*membership).broadcasts) {
			return true
		}
		for _, r := range members {
			if x.surely(r) && r.noticed < change.number {
				m.late(p.name, "the notice to "+r.ClientID+" that the group "+change.group+" has changed", change.at+int64(noticeLimit))
			}
		}
		return true
	})
}

var ownClients = []string{"asker0", "asker1", "asker2"}

func (d *Draw) ownClient() string { return setup.Pick(d.Rnd, ownClients...) }

// heartbeat makes a client a member of a group. Each group has one filter for each topic, and the second one changes it.
func (d *Draw) heartbeat(client, group string) wire.HeartbeatData {
	consumer := wire.ConsumerData{
		GroupName: group, ConsumeType: wire.ConsumeActively, MessageModel: wire.ModelClustering, ConsumeFromWhere: wire.ConsumeFromFirst,
		Subscriptions: []wire.SubscriptionData{d.filterOf(group, setup.Topic), d.filterOf(group, ownTopics[0])},
	}
	if group == ownGroups[1] && d.Rnd.Chance(1, 4) {
		consumer.MessageModel = wire.ModelBroadcasting
	}
	return wire.HeartbeatData{ClientID: client, ConsumerDataSet: []wire.ConsumerData{consumer}}
}

func (d *Draw) producerHeartbeat(client string) wire.Frame {
	return askWithBody(wire.ReqHeartbeat, wire.HeartbeatData{ClientID: client, ProducerDataSet: []wire.ProducerData{{GroupName: d.ownGroup()}}})
}

func drawHeartbeat(d *Draw) wire.Frame {
	data := d.heartbeat(rarely(d, d.ownClient(), "", strings.Repeat("c", longestClientID+1)), d.ownGroup())
	data.HeartbeatFingerprint = setup.Pick[int64](d.Rnd, 0, 0, 1, 2)
	if data.HeartbeatFingerprint != 0 && d.Rnd.Chance(1, 2) {
		d.Before = append(d.Before, askWithBody(wire.ReqHeartbeat, data))
		data.HeartbeatFingerprint, data.WithoutSub, data.ConsumerDataSet[0].Subscriptions = d.Rnd.Between(1, 2), true, nil
	}
	return askWithBody(wire.ReqHeartbeat, data)
}

func drawUnregister(d *Draw) wire.Frame {
	return ask(wire.ReqUnregisterClient, wire.UnregisterClientRequest{ClientID: d.ownClient(), ConsumerGroup: d.ownGroup(), ProducerGroup: rarely(d, "", ownGroups...)})
}

func drawProducerConnections(d *Draw) wire.Frame {
	d.Before = append(d.Before, d.producerHeartbeat(d.ownClient()))
	return ask(wire.ReqGetProducerConnections, wire.ProducerGroupRequest{ProducerGroup: d.ownGroup()})
}

// member draws one of the client's own consumers, and mostly registers it first.
func (d *Draw) member() (client, group string) {
	client, group = d.ownClient(), d.ownGroup()
	if d.Rnd.Chance(2, 3) {
		d.Before = append(d.Before, askWithBody(wire.ReqHeartbeat, d.heartbeat(client, group)))
	}
	return client, group
}

func drawRunningInfo(d *Draw) wire.Frame {
	client, group := d.member()
	return ask(wire.ReqGetConsumerRunningInfo, wire.ConsumerRunningInfoRequest{ConsumerGroup: group, ClientID: client})
}

func drawDirectConsumption(d *Draw) wire.Frame {
	client, group := d.member()
	id := wire.OffsetMessageID{IPLen: 4, Offset: d.logOffset()}
	return ask(wire.ReqConsumeDirectly, wire.ConsumeDirectlyRequest{ConsumerGroup: group, ClientID: client, MsgID: rarely(d, id.String(), "none")})
}

func drawReply(code int32) func(*Draw) wire.Frame {
	return func(d *Draw) wire.Frame {
		d.Before = append(d.Before, d.producerHeartbeat(d.ownClient()))
		h := wire.SendMessageRequest{
			ProducerGroup: d.ownGroup(), Topic: rarely(d, setup.Topic, absentTopic), DefaultTopic: absentTopic, QueueID: int32(d.Rnd.Between(-1, 1)),
			Batch: d.Rnd.Chance(1, 12), Properties: string(storage.AppendProperty(nil, wire.PropReplyTo, d.ownClient())),
		}
		return wire.NewRequest(code, 0, &h, []byte(d.unique()))
	}
}

func drawFilterCheck(d *Draw) wire.Frame {
	s := d.anyFilter(setup.Topic)
	return askWithBody(wire.ReqCheckClientConfig, wire.CheckClientRequest{ClientID: d.ownClient(), Group: d.ownGroup(), Subscription: &s})
}

func hasPropertyFilter(o *broker.Options) bool { return o.EnablePropertyFilter }
