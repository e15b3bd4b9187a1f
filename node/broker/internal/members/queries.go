package members

import (
	"iter"
	"slices"

	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/pullfilter"
	"lockstep/node/wire"
)

// Group returns a connected consumer group, or nil.
func (t *Table) Group(name string) *Group { return t.consumers[name] }

// AllConsumers yields the members of all consumer groups with their groups' names, in order.
func (t *Table) AllConsumers() iter.Seq2[string, *Member] {
	return func(yield func(string, *Member) bool) {
		for _, name := range names.SortedKeys(t.consumers) {
			list := t.consumers[name].members
			for i := range list {
				if !yield(name, &list[i]) {
					return
				}
			}
		}
	}
}

// Online reports whether a group has a connected consumer.
func (t *Table) Online(group string) bool { return t.consumers[group] != nil }

// Subscribers lists the connected groups that subscribe a topic.
func (t *Table) Subscribers(topic string) []string {
	groups := []string{}
	for name, g := range t.consumers { // tidy:unordered sorted below
		if g.subscribes(topic) {
			groups = append(groups, name)
		}
	}
	slices.Sort(groups)
	return groups
}

// Broadcasting reports the model of the group's last heartbeat.
func (g *Group) Broadcasting() bool { return g.model == wire.ModelBroadcasting }

// FromLast reports that the group's last heartbeat had CONSUME_FROM_LAST_OFFSET.
func (g *Group) FromLast() bool { return g.from == wire.ConsumeFromLast }

// Pushes reports that the group's last heartbeat was that of a clustering push consumer.
func (g *Group) Pushes() bool { return g.consumeType == wire.ConsumePassively && !g.Broadcasting() }

// SeveralGroupsOn reports that a connection has members of more than one consumer group.
func (t *Table) SeveralGroupsOn(s node.SessionID) bool {
	registered := t.sessions[s]
	return registered != nil && len(registered.latest) > 1
}

// Subscriber finds a connected member that subscribes a topic, and says since when it is there.
func (t *Table) Subscriber(k metadata.OffsetKey, clientID string) (s node.SessionID, at node.Time, known bool) {
	if g := t.consumers[k.Group]; g != nil {
		if i, found := g.members.find(clientID); found && g.members[i].Row(k.Topic) != nil {
			return g.members[i].Session, g.members[i].subscribed, true
		}
	}
	return 0, 0, false
}

// Sessions lists the connections of the group's members.
func (g *Group) Sessions() (all []node.SessionID) {
	for _, m := range g.members.withTwins() {
		all = append(all, m.Session)
	}
	return all
}

// Broadcasts reports whether a group is connected and all its members keep their own offsets.
func (t *Table) Broadcasts(group string) bool {
	g := t.consumers[group]
	return g != nil && !slices.ContainsFunc(g.members, func(m Member) bool { return !m.Broadcasts })
}

func (g *Group) subscribes(topic string) bool { return g.subs[topic] != nil }

// Subscribed reports whether a connected member of a group subscribes a topic.
func (t *Table) Subscribed(group, topic string) bool {
	g := t.consumers[group]
	return g != nil && g.subscribes(topic)
}

// SubscriptionOf returns what a connected member of a group subscribes of a topic, or nil. Nobody may change it.
func (t *Table) SubscriptionOf(group, topic string) *wire.SubscriptionData {
	if !t.Subscribed(group, topic) {
		return nil
	}
	return new(t.consumers[group].subscription(topic).data.shown())
}

// ReadsOnlyOthers reports a connected group that has subscriptions, but none of this topic.
func (t *Table) ReadsOnlyOthers(group, topic string) bool {
	g := t.consumers[group]
	return g != nil && len(g.subs) > 0 && !g.subscribes(topic)
}

// HasFilter reports that a connected member has a filter.
func (t *Table) HasFilter(k metadata.OffsetKey, digest metadata.FilterDigest) bool {
	g := t.consumers[k.Group]
	return g != nil && slices.ContainsFunc(g.subs[k.Topic], func(s *subscription) bool { return s.data.digest == digest })
}

// FilterOf returns the filter of the subscription that SubscriptionOf shows, and why pulls through it are refused.
// The group must subscribe the topic.
func (t *Table) FilterOf(group, topic string) (f pullfilter.Filter, refused string) {
	sub := *t.consumers[group].subscription(topic) // a copy, so that a tool's request leaves no compiled filter behind
	sub.compile()
	return sub.filter, sub.refused
}
