package members

import (
	"slices"

	"lockstep/node"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/wire"
)

// A slave forwards its consumers' requests, but seldom their heartbeats. The master must know whose request it has:
// an unknown member's pull may have to wait (Q10), and its commit raises few marks, so its messages would repeat.
// The forwarder therefore names the member, as it knows it when the request arrives.

// NameMember returns a request as it is forwarded.
func (t *Table) NameMember(s node.SessionID, f *wire.Frame) *wire.Frame {
	k, ofMember := subscriptionOfRequest(f)
	if !ofMember {
		return f
	}
	named := *f
	relayed := f.Relayed()
	relayed.Member = t.MemberOn(s, k.Group).describe(k.Topic)
	named.SetRelayed(relayed)
	return &named
}

// HasUnloggedFilter reports the request of a clustering member whose filter the log lacks, although it has others of that group.
func (t *Table) HasUnloggedFilter(s node.SessionID, f *wire.Frame) bool {
	k, _ := subscriptionOfRequest(f)
	m, logged := t.MemberOn(s, k.Group), t.metadata.Subscription(k)
	row := m.Row(k.Topic)
	return row != nil && !m.Broadcasts && logged != nil && len(logged.Filters) > 0 && logged.Find(row.digest) < 0
}

// subscriptionOfRequest is the group and topic of a request for which the member matters.
func subscriptionOfRequest(f *wire.Frame) (k metadata.OffsetKey, ofMember bool) {
	switch f.Head.Code {
	case wire.ReqPull, wire.ReqLitePull:
		h, _ := f.PullRequest() // The master refuses a bad header.
		return metadata.OffsetKey{Group: h.ConsumerGroup, Topic: h.Topic}, true
	case wire.ReqUpdateConsumerOffset, wire.ReqQueryConsumerOffset:
		k.Group, _ = f.Head.Ext.Get("consumerGroup")
		k.Topic, _ = f.Head.Ext.Get("topic")
		return k, true
	}
	return k, false
}

// describe is the zero value unless the member subscribes the topic. The member may be nil.
func (m *Member) describe(topic string) wire.Member {
	row := m.Row(topic)
	if row == nil {
		return wire.Member{}
	}
	return m.AsReader(row)
}

// BroadcasterID is a hash of the id of the member, or else of the one that a forwarder has named. It is 0 unless that one
// broadcasts. Both may be nil.
func (m *Member) BroadcasterID(named *wire.Member) uint64 {
	switch {
	case m != nil && m.Broadcasts:
		return m.idHash
	case m == nil && named != nil && named.Broadcasts:
		return named.Client
	}
	return 0
}

// AsReader names the member together with one of its subscriptions.
func (m *Member) AsReader(row *Row) wire.Member {
	return wire.Member{
		Client: m.idHash, Filter: uint64(row.digest), Version: row.version(), Since: row.since,
		Pushes: m.Pushes, Broadcasts: m.Broadcasts,
	}
}

// namedRow is the subscription with the filter of a named member, under that member's version.
// It is nil if no connected member has that filter, or if the member has changed it since.
func (g *Group) namedRow(topic string, named *wire.Member) *Row {
	list := g.subs[topic]
	at := slices.IndexFunc(list, func(s *subscription) bool { return s.data.digest == metadata.FilterDigest(named.Filter) })
	if at < 0 || len(list) > 1 && g.hasResubscribed(topic, named) {
		return nil
	}
	row := list[at].data
	row.SubVersion = named.Version
	return &row
}

// HasResubscribed reports that a named member has told this broker a later filter. The forwarder has then missed a heartbeat.
func (t *Table) HasResubscribed(k metadata.OffsetKey, named *wire.Member) bool {
	g := t.consumers[k.Group]
	return g != nil && g.hasResubscribed(k.Topic, named)
}

func (g *Group) hasResubscribed(topic string, named *wire.Member) bool {
	for i := range g.members {
		if m := &g.members[i]; m.idHash == named.Client {
			if row := m.Row(topic); row != nil && row.digest != metadata.FilterDigest(named.Filter) && row.version() > named.Version {
				return true
			}
		}
	}
	return false
}
