package consume

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"lockstep/node"
	"lockstep/node/broker/internal/budget"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
)

// preparedHeartbeat is the body of a heartbeat, decoded on the session's goroutine.
type preparedHeartbeat struct {
	wire.Body[wire.HeartbeatData]
	addr string // of the client
}

// ServeHeartbeat answers code 34. Everything is checked before anything is
// registered. A group that cannot be created is skipped silently with code 0, as
// in RocketMQ.
func (cs *Service) ServeHeartbeat(now node.Now, s node.SessionID, f *wire.Frame) {
	var addr string
	if p, ok := f.Prepared.(*preparedHeartbeat); ok {
		addr = p.addr
	}
	data, err := wire.RequestBody[wire.HeartbeatData](f)
	if err != nil {
		cs.env.Reject(s, f, wire.CodeSystemError, err.Error())
		return
	}
	language := strings.Clone(f.Head.Language[:min(len(f.Head.Language), maxEnumName)])
	if r := cmp.Or(cs.checkHeartbeat(data), cs.checkRoom(s, language, data)); r != nil {
		cs.env.Reject(s, f, r.Code, r.Remark)
		return
	}
	m := member{clientID: data.ClientID, session: s, addr: addr, caller: f.Caller, language: language,
		version: f.Head.Version, seen: now.Mono, fingerprint: data.HeartbeatFingerprint}
	m.twins.replace = data.Roaming || cs.clients.count >= cs.o.MaxClients
	subChange := data.HeartbeatFingerprint == 0
	for i := range data.ConsumerDataSet {
		if cs.enterConsumer(m, &data.ConsumerDataSet[i], data.WithoutSub) {
			subChange = true
		}
	}
	for _, d := range data.ProducerDataSet {
		cs.enterProducer(m, d.GroupName)
	}
	cs.warnOfTwins()
	cs.clients.scanAt(now.Mono.Add(cs.o.ClientExpiry))
	cs.env.ReplyOK(s, f, &wire.ClientHeartbeatResponse{HeartbeatV2: true, SubChange: subChange})
}

// checkHeartbeat returns why a heartbeat is refused as a whole.
func (cs *Service) checkHeartbeat(d *wire.HeartbeatData) *replog.Refusal {
	if d.ClientID == "" || len(d.ClientID) > names.MaxClientID {
		return &replog.Refusal{Code: wire.CodeInvalidParameter, Remark: fmt.Sprintf("clientID of %d bytes, want 1 to %d", len(d.ClientID), names.MaxClientID)}
	}
	n := len(d.ConsumerDataSet) + len(d.ProducerDataSet)
	if n > names.MaxHeartbeatGroups {
		return &replog.Refusal{Code: wire.CodeInvalidParameter, Remark: fmt.Sprintf("%d groups in one heartbeat, at most %d: spread them over several clients", n, names.MaxHeartbeatGroups)}
	}
	if !budget.HasShare(cs.clients.largestGroup(d), cs.clients.count+n-1, cs.o.MaxClients) && !cs.clients.knows(d) {
		return &replog.Refusal{Code: wire.CodeSystemBusy, Remark: fmt.Sprintf("[OVERLOAD]system busy: this broker serves %d clients already (maxClients)", cs.clients.count)}
	}
	for i := range d.ConsumerDataSet {
		c := &d.ConsumerDataSet[i]
		if why := names.CheckGroupName(c.GroupName); why != "" {
			return &replog.Refusal{Code: wire.CodeInvalidParameter, Remark: why}
		}
		if max(len(c.ConsumeType), len(c.MessageModel), len(c.ConsumeFromWhere)) > maxEnumName {
			return &replog.Refusal{Code: wire.CodeInvalidParameter, Remark: fmt.Sprintf("group %s: consumeType, messageModel and consumeFromWhere may have %d bytes", c.GroupName, maxEnumName)}
		}
		if len(c.Subscriptions) > cs.o.MaxSubscriptions {
			return &replog.Refusal{Code: wire.CodeInvalidParameter, Remark: fmt.Sprintf("group %s subscribes %d topics, at most %d (maxSubscriptions)", c.GroupName, len(c.Subscriptions), cs.o.MaxSubscriptions)}
		}
		for j := range c.Subscriptions {
			if why := names.CheckTopicName(c.Subscriptions[j].Topic); why != "" {
				return &replog.Refusal{Code: wire.CodeInvalidParameter, Remark: "group " + c.GroupName + ": " + why}
			}
		}
	}
	for _, p := range d.ProducerDataSet {
		if p.GroupName == "" || len(p.GroupName) > names.MaxSystemTopicName {
			return &replog.Refusal{Code: wire.CodeInvalidParameter, Remark: fmt.Sprintf("producer group of %d bytes, want 1 to %d", len(p.GroupName), names.MaxSystemTopicName)}
		}
	}
	return nil
}

// knows reports whether a heartbeat only refreshes what is registered.
func (t *clientTable) knows(d *wire.HeartbeatData) bool {
	for i := range d.ConsumerDataSet {
		g := t.consumers[d.ConsumerDataSet[i].GroupName]
		if g == nil {
			return false
		}
		if _, ok := g.members.find(d.ClientID); !ok {
			return false
		}
	}
	for _, p := range d.ProducerDataSet {
		g := t.producers[p.GroupName]
		if g == nil {
			return false
		}
		if _, ok := g.members.find(d.ClientID); !ok {
			return false
		}
	}
	return true
}

// largestGroup counts the members of the largest group that a heartbeat names.
func (t *clientTable) largestGroup(d *wire.HeartbeatData) (members int) {
	for i := range d.ConsumerDataSet {
		if g := t.consumers[d.ConsumerDataSet[i].GroupName]; g != nil {
			members = max(members, len(g.members))
		}
	}
	for _, p := range d.ProducerDataSet {
		if g := t.producers[p.GroupName]; g != nil {
			members = max(members, len(g.members))
		}
	}
	return members
}

// maxEnumName is above the longest name of Java's enumerations, in bytes.
const maxEnumName = 64

// Java's enumerations, by ordinal.
var (
	consumeTypes   = []string{wire.ConsumeActively, wire.ConsumePassively, wire.ConsumePop}
	messageModels  = []string{wire.ModelBroadcasting, wire.ModelClustering}
	startingPoints = []string{wire.ConsumeFromLast, "CONSUME_FROM_LAST_OFFSET_AND_FROM_MIN_WHEN_BOOT_FIRST", "CONSUME_FROM_MIN_OFFSET",
		"CONSUME_FROM_MAX_OFFSET", wire.ConsumeFromFirst, wire.ConsumeFromTime}
)

// enumName replaces an ordinal, which the C++ client sends, with its name.
func enumName(text string, byOrdinal []string) string {
	if len(text) == 1 {
		if i, err := strconv.Atoi(text); err == nil && i < len(byOrdinal) {
			return byOrdinal[i]
		}
	}
	return text
}

// enterConsumer registers a client in a consumer group. It reports whether the
// client has to send its full subscriptions: it left them out, and this broker
// does not hold the ones it means.
func (cs *Service) enterConsumer(m member, d *wire.ConsumerData, withoutSub bool) (subChange bool) {
	if _, ok := cs.metadata.Group(d.GroupName); !ok {
		return false // skipped silently (trap 40)
	}
	cs.metadata.WishConsumer(d.GroupName)
	t := &cs.clients
	g := t.consumers[d.GroupName]
	if g == nil {
		g = &consumerGroup{}
		t.consumers[d.GroupName] = g
	}
	g.consumeType, g.model, g.from = enumName(d.ConsumeType, consumeTypes), enumName(d.MessageModel, messageModels), enumName(d.ConsumeFromWhere, startingPoints)
	m.subs, g.anyMember = d.Subscriptions, nil
	if withoutSub {
		i, known := g.members.find(m.clientID)
		if m.subs = nil; known {
			m.subs = g.members[i].subs
		}
		subChange = !known || g.members[i].fingerprint != m.fingerprint
		if subChange {
			m.fingerprint = 0 // not confirmed before the full form came
		}
	} else if g.subscribe(m.clientID, d.Subscriptions) {
		t.change(d.GroupName)
	}
	t.chargeGroup(g)
	if t.enter(&g.members, m, registration{group: d.GroupName, clientID: m.clientID}) {
		t.change(d.GroupName)
	}
	return subChange
}

func (cs *Service) enterProducer(m member, group string) {
	t := &cs.clients
	g := t.producers[group]
	if g == nil {
		g = &producerGroup{}
		t.producers[group] = g
	}
	t.enter(&g.members, m, registration{group: group, clientID: m.clientID, producer: true})
}

// ServeUnregister answers code 35.
func (cs *Service) ServeUnregister(now node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.UnregisterClientRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	for _, r := range [...]registration{{h.ProducerGroup, h.ClientID, true}, {h.ConsumerGroup, h.ClientID, false}} {
		if r.group != "" {
			cs.clients.dropLingering(r, s)
			cs.clients.leave(r, s)
			cs.clients.forget(s, r)
		}
	}
	cs.env.ReplyOK(s, f, nil)
}

// ServeConsumerList answers code 38.
func (cs *Service) ServeConsumerList(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.ConsumerGroupRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	g := cs.clients.consumers[h.ConsumerGroup]
	if g == nil {
		cs.env.Reject(s, f, wire.CodeSystemError, "no consumer for this group, "+h.ConsumerGroup)
		return
	}
	cs.env.ReplyBody(s, f, wire.ConsumerList{ConsumerIDs: cs.Members(h.ConsumerGroup)})
}

// Members lists the client ids of a consumer group.
func (cs *Service) Members(group string) (ids []string) {
	if g := cs.clients.consumers[group]; g != nil {
		for _, m := range g.members {
			ids = append(ids, m.clientID)
		}
	}
	return ids
}

// ServeCheckClient answers code 46: may a consumer use this expression.
func (cs *Service) ServeCheckClient(_ node.Now, s node.SessionID, f *wire.Frame) {
	body, ok := env.Body[wire.CheckClientRequest](cs.env, s, f)
	if !ok {
		return
	}
	if d := body.Subscription; d != nil {
		sql := d.ExpressionType == wire.ExpressionSQL92
		if r := cs.RefuseSelectors(); sql && r != nil {
			cs.env.Reject(s, f, r.Code, r.Remark)
			return
		}
		if _, why := filterOf(d); why != "" || !sql && !tagExpression(d.ExpressionType) {
			cs.env.Reject(s, f, wire.CodeSubscriptionParseFailed, "the expression "+names.QuoteShort(d.SubString)+" of type "+names.QuoteShort(d.ExpressionType)+" does not compile: "+cmp.Or(why, "the types are TAG and SQL92"))
			return
		}
	}
	cs.env.ReplyOK(s, f, nil)
}

// connections lists members as admin tools show them.
func (m members) connections() []wire.Connection {
	var out []wire.Connection
	for _, x := range m.withTwins() {
		out = append(out, wire.Connection{ClientAddr: x.addr, ClientID: x.clientID, Language: x.language, Version: x.version})
	}
	return out
}

// leastListed is a lower bound of the bytes that an answer needs to list the members.
func (m members) leastListed() (bytes int) {
	const leastMember = 48
	for i := range m {
		bytes += (1 + len(m[i].twins.others)) * (leastMember + len(m[i].clientID) + len(m[i].language))
	}
	return bytes
}

// ServeConsumerConnections answers code 203.
func (cs *Service) ServeConsumerConnections(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.ConsumerGroupRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	g := cs.clients.consumers[h.ConsumerGroup]
	if g == nil {
		cs.env.Reject(s, f, wire.CodeConsumerNotOnline, "the consumer group["+h.ConsumerGroup+"] not online")
		return
	}
	if !cs.env.AnswerFits(s, f, g.members.leastListed()) {
		return
	}
	out := wire.ConsumerConnection{ConnectionSet: g.members.connections(), ConsumeFromWhere: g.from, ConsumeType: g.consumeType,
		MessageModel: g.model, SubscriptionTable: map[string]wire.SubscriptionData{}}
	for _, sub := range g.subs {
		out.SubscriptionTable[sub.data.Topic] = sub.data
	}
	cs.env.ReplyBody(s, f, out)
}

// ServeProducerConnections answers code 204.
func (cs *Service) ServeProducerConnections(_ node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.ProducerGroupRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	g := cs.clients.producers[h.ProducerGroup]
	if g == nil {
		cs.env.Reject(s, f, wire.CodeSystemError, "the producer group["+h.ProducerGroup+"] not exist")
		return
	}
	if cs.env.AnswerFits(s, f, g.members.leastListed()) {
		cs.env.ReplyBody(s, f, wire.ProducerConnection{ConnectionSet: g.members.connections()})
	}
}
