package migrate

import (
	"maps"
	"slices"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/topicchange"
	"lockstep/node/wire"
)

// topicOn is a topic's part on one broker group.
type topicOn struct{ topic, group string }

// remaining is what the guard needs beyond the two groups of a move.
type remaining struct {
	groups  []*inventory     // the further groups that take writes for a guarded topic
	stopped []string         // known groups without a master, which may have one
	growing map[topicOn]bool // a message has arrived since the look before
}

// guarded lists the FIFO topics whose writes are still to move.
func (l *look) guarded(o Options) []string {
	return l.source.topicsThat(func(topic string) bool {
		_, read := l.source.queues[topic]
		toMove := read && o.selected(topic) && l.source.moves(topic) && l.source.takesWrites(topic)
		return toMove && l.evidence(o, topic).Ordered()
	})
}

// readRemaining needs the routes.
func (m *Move) readRemaining(l *look) (err error) {
	topics := l.guarded(m.Options)
	if len(topics) == 0 {
		return nil
	}
	r := remaining{growing: map[topicOn]bool{}}
	if r.stopped, err = m.stoppedGroups(); err != nil {
		return err
	}
	writers := map[string]bool{}
	for _, topic := range topics {
		for _, route := range l.routes[topic] {
			for group, perm := range route.perms {
				writers[group] = writers[group] || perm&wire.PermWrite != 0
			}
		}
	}
	for _, name := range sortedKeys(writers) {
		if !writers[name] || name == m.From || name == m.To || slices.Contains(r.stopped, name) {
			continue
		}
		g := &brokerGroup{world: m.world, namesrvs: m.namesrvs, name: name}
		in, err := g.readBacklogsOf(topics)
		g.close()
		switch {
		case err == nil:
			r.groups = append(r.groups, in)
		case !remoting.Denied(err):
			return err
		case m.Warn != nil && !m.warned[name]: // a move needs rights on its two groups alone
			m.Warn("keys of FIFO topics can overtake a backlog on " + name + ", which was not checked: " + err.Error())
			m.warned[name] = true
		}
	}
	for _, in := range append([]*inventory{l.source, l.target}, r.groups...) {
		for _, topic := range topics {
			part := topicOn{topic, in.name}
			before, seen := m.written[part]
			r.growing[part] = seen && in.written(topic) > before
			m.written[part] = in.written(topic)
		}
	}
	l.remaining = r
	return nil
}

// readBacklogsOf reads some topics of a further group. If its offsets do not fit one answer, it asks for each reader's.
func (g *brokerGroup) readBacklogsOf(topics []string) (*inventory, error) {
	in, err := g.readTables()
	if err != nil {
		return nil, err
	}
	err = g.readConsumers(in)
	if remoting.HasCode(err, wire.CodeSystemError) && in.groups != nil {
		err = g.readReaders(in, topics)
	}
	if err != nil {
		return nil, err
	}
	return in, g.readQueues(in, topics)
}

// readReaders reads the readers of some topics, and their offsets.
func (g *brokerGroup) readReaders(in *inventory, topics []string) error {
	in.readers, in.offsets = map[string]map[string]reader{}, map[string]map[int32]int64{}
	for _, topic := range topics {
		list, err := remoting.Body[wire.GroupList](g.call(wire.NewRequest(wire.ReqTopicConsumeByWho, 0, wire.TopicRequest{Topic: topic}, nil)))
		if err != nil {
			return err
		}
		in.readers[topic] = map[string]reader{}
		for _, group := range slices.DeleteFunc(list.GroupList, compare.SystemGroup) {
			header := wire.ConsumeStatsRequest{ConsumerGroup: group, Topic: topic, TopicList: topic}
			stats, err := remoting.Body[wire.ConsumeStats](g.call(wire.NewRequest(wire.ReqGetConsumeStats, 0, header, nil)))
			if err != nil {
				return err
			}
			row := map[int32]int64{}
			for q, offsets := range stats.OffsetTable {
				row[q.QueueID] = offsets.ConsumerOffset - offsets.CommitGap
			}
			in.readers[topic][group], in.offsets[topic+"@"+group] = reader{group: group}, row
		}
	}
	return nil
}

// stoppedGroups lists the groups of the two clusters for which no name server has a master.
func (m *Move) stoppedGroups() ([]string, error) {
	known := map[string]wire.BrokerData{}
	for _, addr := range m.world.namesrvs() {
		groups, err := m.namesrvs.groups(addr)
		if err != nil {
			return nil, err
		}
		maps.DeleteFunc(groups, func(name string, _ wire.BrokerData) bool { return known[name].BrokerAddrs[0] != "" })
		maps.Copy(known, groups)
	}
	return slices.DeleteFunc(sortedKeys(known), func(name string) bool {
		related := known[name].Cluster == known[m.From].Cluster || known[name].Cluster == known[m.To].Cluster
		return !related || known[name].BrokerAddrs[0] != ""
	}), nil
}

// mustBeEmpty lists the groups on which a backlog could be overtaken.
// A hold protects the old group's keys only if all of them go to the new group.
func (l *look) mustBeEmpty(o Options, topic string) (groups []*inventory) {
	if !l.source.takesWrites(topic) {
		return nil
	}
	for _, in := range l.remaining.groups {
		if in.takesWrites(topic) {
			groups = append(groups, in)
		}
	}
	unprotected := len(groups) > 0 || !l.holds(o, topic)
	if unprotected {
		groups = append(groups, l.source)
	}
	from, to := l.source.topics[topic], l.target.topics[topic]
	// The usual selector takes a hash modulo the number of queues, so halving that keeps a key's queue id.
	// The proxy's hash for gRPC clients does not.
	hashedByProxy := compare.TopicType(from) == "FIFO" || compare.TopicType(from) == "MIXED"
	ownKeysMove := l.target.takesWrites(topic) && (hashedByProxy || from.WriteQueueNums != to.WriteQueueNums)
	// A held backlog cannot be consumed, and the guard has allowed the hold.
	if (unprotected || ownKeysMove) && !l.held(topic) {
		groups = append(groups, l.target)
	}
	return groups
}

// evidence leaves out the readers that the operator has given up.
func (l *look) evidence(o Options, topic string) topicchange.Evidence {
	e := topicchange.Evidence{Declared: l.holds(o, topic), Readers: map[string]bool{}}
	empty := l.mustBeEmpty(o, topic)
	for _, in := range append([]*inventory{l.source, l.target}, l.remaining.groups...) {
		e.Declared = e.Declared || topicchange.Declared(in.topics[topic])
		for group := range in.readers[topic] {
			if in.hasGroup(group) {
				e.Readers[group] = e.Readers[group] || in.groups[group].ConsumeMessageOrderly
			}
		}
	}
	for _, in := range empty {
		b := topicchange.Backlog{Group: in.name, Stored: in.stored(topic), Unread: map[string]int64{}}
		b.Growing = l.remaining.growing[topicOn{topic, in.name}]
		for group := range e.Readers {
			b.Unread[group] = in.backlog(topic, group)
			if l.left[typeGroup.of(group)] || l.left[typeBacklog.of(group)] {
				b.Unread[group] = 0
			}
		}
		e.Backlogs = append(e.Backlogs, b)
	}
	for _, name := range l.remaining.stopped {
		const why = "it has no master; start it, or forget it with lockstep admin broker-group remove"
		e.Backlogs = append(e.Backlogs, topicchange.Backlog{Group: name, Unknown: why})
	}
	return e
}

// orderRisk says why a topic's keys must not move now, or returns "".
func (l *look) orderRisk(o Options, topic string) string {
	objections := l.evidence(o, topic).Objections()
	if len(objections) == 0 || l.left[typeOrder.of(topic)] {
		return ""
	}
	risk := "its keys would move to other queues and could lose their order: " + summary(objections) + ": pause its producers until all is consumed"
	o.Ordered = []string{topic}
	if len(l.evidence(o, topic).Objections()) == 0 {
		risk += ", or give --ordered " + topic
	}
	return risk
}

// guardOrder refuses the switch of the topics that the guard objects to. One that is left is not switched.
func (p *Plan) guardOrder(o Options, l *look) {
	for _, topic := range l.guarded(o) {
		risk := l.orderRisk(o, topic)
		switch {
		case risk == "" || !slices.Contains(p.topics, topic):
		case l.left[typeTopic.of(topic)]:
			p.topics = slices.DeleteFunc(p.topics, func(name string) bool { return name == topic })
			p.Items = slices.DeleteFunc(p.Items, func(item Item) bool { return item.Kind == KindTopic && item.Name == topic })
		default:
			p.Refused = append(p.Refused, Item{Kind: KindOrder, Name: topic, Leave: KindOrder.name(topic), Detail: risk})
		}
	}
}

// expectPauses turns the guard's refusals into notes for the topics that get no hold.
// Their producers pause for the switch, and not yet for its plan.
func (p *Plan) expectPauses(o Options, l *look) {
	refused := []Item{}
	for _, item := range p.Refused {
		if item.Kind == KindOrder && !l.holds(o, item.Name) {
			p.Notes = append(p.Notes, "a switch would refuse topic "+item.Name+" at this moment, because "+item.Detail)
		} else {
			refused = append(refused, item)
		}
	}
	p.Refused = refused
}

// guard asks again before the first step that moves keys, which may come minutes after the plan.
// Later steps do not wait, because that would keep the keys in a third place.
func (t *topicSwitch) guard(o Options, l *look, s step) (obstacle string) {
	movesKeys := s == stepOpen || s == stepClose || (s == stepHide && l.target.takesWrites(t.name))
	if !t.guarded || !movesKeys {
		return ""
	}
	obstacle = l.orderRisk(o, t.name)
	t.guarded = obstacle != ""
	return obstacle
}
