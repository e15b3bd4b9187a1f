package consume

import (
	"slices"
	"strings"

	"lockstep/node"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
)

// clientTable holds who is connected: the members of consumer and producer
// groups with the session they heart-beat on. It is volatile and each broker's
// own; clients heart-beat to master and slaves alike (M7). A client leaves when
// its session ends, when it unregisters, or after ClientExpiry of silence.
type clientTable struct {
	consumers map[string]*consumerGroup
	producers map[string]*producerGroup
	// producerGroups lists the groups of each client id, so that a reply finds its requester.
	producerGroups map[string][]string
	// sessions lists what each session registered, so that its end finds it.
	sessions map[node.SessionID][]registration
	count    int       // members of all groups
	nextScan node.Time // not after the earliest expiry; Never when nobody is here
	// changed are groups whose members have to be told (code 40), in order.
	changed []string
	// shared are the warnings about clients with one id that have yet to be logged.
	shared []string
}

// registration is one membership of a session.
type registration struct {
	group    string
	clientID string
	producer bool
}

// member is one client of a group.
type member struct {
	clientID    string
	session     node.SessionID
	addr        string
	caller      wire.Caller // of the last heartbeat
	language    string
	version     int32
	seen        node.Time               // last heartbeat
	fingerprint int64                   // of its subscriptions, heartbeat version 2; 0 unknown
	subs        []wire.SubscriptionData // of a consumer
	twins       twins                   // other connections with this id
}

// members are kept in order of their client ids.
type members []member

// find returns the index of a client, or where it belongs.
func (m members) find(clientID string) (int, bool) {
	return slices.BinarySearchFunc(m, clientID, func(x member, id string) int { return strings.Compare(x.clientID, id) })
}

// producerGroup is a group of producers.
type producerGroup struct{ members members }

// consumerGroup is a group of consumers and what it subscribes.
type consumerGroup struct {
	members     members
	consumeType string
	model       string
	from        string
	subs        []subscription  // by topic, in order
	refiltered  bool            // an expression changed, and held pulls still have the old one
	anyMember   map[string]bool // the topics of all members; nil until it is needed after a change
}

// subscription is one topic of a group with its filter, computed once.
type subscription struct {
	data    wire.SubscriptionData
	filter  tagFilter
	refused string // why pulls through it are refused: an expression that is not served
	owner   string // the client that sent it; "" once that has left
}

func (g *consumerGroup) broadcasting() bool { return g.model == wire.ModelBroadcasting }

// subscription returns the group's subscription of a topic, nil when none.
func (g *consumerGroup) subscription(topic string) *subscription {
	if i, ok := g.findSub(topic); ok {
		return &g.subs[i]
	}
	return nil
}

func (g *consumerGroup) findSub(topic string) (int, bool) {
	return slices.BinarySearchFunc(g.subs, topic, func(x subscription, t string) int { return strings.Compare(x.data.Topic, t) })
}

// subscribe makes a client's subs the group's subscriptions and reports whether that changed
// anything: a newer version wins, what is absent is removed. Two clients of one
// group with different subscriptions therefore take turns, as in RocketMQ.
func (g *consumerGroup) subscribe(clientID string, subs []wire.SubscriptionData) (changed bool) {
	listed := make(map[string]bool, len(subs))
	for i := range subs {
		listed[subs[i].Topic] = true
		changed = g.offer(clientID, &subs[i]) || changed
	}
	before := len(g.subs)
	g.subs = slices.DeleteFunc(g.subs, func(s subscription) bool { return !listed[s.data.Topic] })
	return changed || len(g.subs) < before
}

// offer takes a subscription if it is the newest, or replaces the same client's. Versions are
// wall clocks, so a client's next one may be lower.
func (g *consumerGroup) offer(clientID string, d *wire.SubscriptionData) (changed bool) {
	at, known := g.findSub(d.Topic)
	if !known {
		g.subs = slices.Insert(g.subs, at, subscription{})
	}
	old := &g.subs[at]
	changed = !known || old.data.SubString != d.SubString || old.data.ExpressionType != d.ExpressionType
	own := old.owner == "" || old.owner == clientID && (changed || old.data.SubVersion != d.SubVersion)
	if !own && old.data.SubVersion >= d.SubVersion {
		return false
	}
	g.refiltered = g.refiltered || known && changed
	filter, why := filterOf(d)
	*old = subscription{data: *d, filter: filter, refused: why, owner: clientID}
	return changed
}

// disown replaces the subscriptions of a client that has left with those of the others.
func (g *consumerGroup) disown(clientID string) {
	owned := false
	for i := range g.subs {
		if g.subs[i].owner == clientID {
			g.subs[i].owner, owned = "", true
		}
	}
	if !owned {
		return
	}
	for _, m := range g.members {
		for i := range m.subs {
			g.offer(m.clientID, &m.subs[i])
		}
	}
}

func newClientTable() clientTable {
	return clientTable{consumers: map[string]*consumerGroup{}, producers: map[string]*producerGroup{},
		producerGroups: map[string][]string{}, sessions: map[node.SessionID][]registration{}, nextScan: node.Never}
}

// enter adds or refreshes m in list and reports whether the client or its session
// is new.
func (t *clientTable) enter(list *members, m member, r registration) (fresh bool) {
	i, known := list.find(m.clientID)
	switch {
	case !known:
		*list = slices.Insert(*list, i, m)
		t.count++
	case (*list)[i].session == m.session:
		m.twins = (*list)[i].twins
		(*list)[i] = m
		return false
	case t.takeTurn(&(*list)[i], m, r):
		return false
	}
	if !slices.Contains(t.sessions[m.session], r) {
		t.sessions[m.session] = append(t.sessions[m.session], r)
	}
	return true
}

// scanAt moves the next look for silent clients no later than at.
func (t *clientTable) scanAt(at node.Time) { t.nextScan = min(t.nextScan, at) }

// leave removes a client from a group if it is there on session s,
// and notes that its group must be told.
func (t *clientTable) leave(r registration, s node.SessionID) {
	if r.producer {
		t.leaveProducer(r, s)
		return
	}
	g := t.consumers[r.group]
	if g == nil || !t.remove(&g.members, r.clientID, s) {
		return
	}
	if len(g.members) == 0 {
		delete(t.consumers, r.group) // its subscriptions go with the last client
		return
	}
	g.anyMember = nil
	g.disown(r.clientID)
	if _, twinStays := g.members.find(r.clientID); !twinStays || g.refiltered {
		t.change(r.group)
	}
}

func (t *clientTable) leaveProducer(r registration, s node.SessionID) {
	g := t.producers[r.group]
	if g == nil || !t.remove(&g.members, r.clientID, s) {
		return
	}
	if _, twinStays := g.members.find(r.clientID); twinStays {
		return
	}
	if len(g.members) == 0 {
		delete(t.producers, r.group)
	}
	left := slices.DeleteFunc(t.producerGroups[r.clientID], func(group string) bool { return group == r.group })
	if t.producerGroups[r.clientID] = left; len(left) == 0 {
		delete(t.producerGroups, r.clientID)
	}
}

func (t *clientTable) remove(list *members, clientID string, s node.SessionID) bool {
	i, ok := list.find(clientID)
	if ok && len((*list)[i].twins.others) > 0 {
		return t.removeTwin(&(*list)[i], s)
	}
	if !ok || (*list)[i].session != s {
		return false
	}
	*list = slices.Delete(*list, i, i+1)
	t.count--
	return true
}

// change notes that the members of a group have to be told.
func (t *clientTable) change(group string) {
	if !slices.Contains(t.changed, group) {
		t.changed = append(t.changed, group)
	}
}

// sessionDown removes everything a session registered.
func (t *clientTable) sessionDown(s node.SessionID) {
	for _, r := range t.sessions[s] {
		t.leave(r, s)
	}
	delete(t.sessions, s)
}

// notifyChanged tells the groups that changed.
func (cs *Service) notifyChanged() {
	for _, group := range cs.clients.changed {
		cs.notifyGroup(group)
		cs.refilter(group)
	}
	cs.clients.changed = cs.clients.changed[:0]
}

// refilter ends the held pulls of a group whose expression changed, so that none skips a message.
func (cs *Service) refilter(group string) {
	g := cs.clients.consumers[group]
	if g == nil || !g.refiltered {
		return
	}
	g.refiltered = false
	for _, q := range cs.pulls.releaseIf(func(q *pullQuery) bool { return q.group == group }) {
		cs.answerPull(cs.log.QueueOf(q.key.Topic, q.key.ID), &q, pullOutcome{code: wire.CodePullRetryImmediately, remark: "NO_MATCHED_MESSAGE", next: q.offset, suggest: q.usual})
	}
}

// expire drops clients that have been silent for too long and sets the next scan
// to the earliest time at which another one can be.
func (t *clientTable) expire(now node.Time, cs *Service) {
	t.nextScan = node.Never
	look := func(group string, list members, producer bool) {
		for _, m := range list.withTwins() {
			if at := m.seen.Add(cs.o.ClientExpiry); at > now {
				t.scanAt(at)
				continue
			}
			t.leave(registration{group, m.clientID, producer}, m.session)
			t.forget(m.session, registration{group, m.clientID, producer})
		}
	}
	for _, name := range names.SortedKeys(t.consumers) {
		look(name, t.consumers[name].members, false)
	}
	for _, name := range names.SortedKeys(t.producers) {
		look(name, t.producers[name].members, true)
	}
}

// forget drops one registration of a session that stays.
func (t *clientTable) forget(s node.SessionID, r registration) {
	left := slices.DeleteFunc(t.sessions[s], func(x registration) bool { return x == r })
	if len(left) == 0 {
		delete(t.sessions, s)
		return
	}
	t.sessions[s] = left
}

// notifyGroup sends code 40, one-way, to each client of a group. Broadcasting
// groups share nothing, so a change means nothing to their members.
func (cs *Service) notifyGroup(name string) {
	g := cs.clients.consumers[name]
	config, ok := cs.metadata.Group(name)
	if g == nil || g.broadcasting() || ok && !config.NotifyConsumerIDsChangedEnable {
		return
	}
	cs.notify(g.members.withTwins(), wire.ReqConsumerIDsChanged, &wire.ConsumerGroupRequest{ConsumerGroup: name}, nil)
}

// notify sends a one-way request to each client.
func (cs *Service) notify(to members, code int32, header any, body []byte) {
	for _, m := range to {
		cs.env.Fx.Send(m.session, wire.Frame{Link: wire.Remoting, Body: body, Head: wire.Head{Code: code,
			Language: wire.LanguageGo, Version: env.BrokerVersion, Opaque: cs.env.NextOpaque(), Flag: wire.FlagOneway, Ext: wire.EncodeExt(header)}})
	}
}

// Online reports whether a group has a connected consumer.
func (cs *Service) Online(group string) bool { return cs.clients.consumers[group] != nil }

// Subscribers lists the connected groups that subscribe a topic.
func (cs *Service) Subscribers(topic string) []string {
	return slices.DeleteFunc(names.SortedKeys(cs.clients.consumers), func(g string) bool { return !cs.clients.consumers[g].subscribes(topic) })
}
