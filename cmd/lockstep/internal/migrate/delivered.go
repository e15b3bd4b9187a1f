package migrate

import (
	"fmt"
	"slices"
)

// delivered finds the groups that are not seen to consume what the new group has for them.
// A group without a connection is no exception. It may be idle, or it may run behind RocketMQ's proxy
// with the old queues assigned, and no broker can tell which.
func (p prover) delivered() (list []Obligation) {
	for _, topic := range p.target.topicsThat(p.shares) {
		if !p.source.matters(topic) || (p.source.moves(topic) && p.held(topic)) {
			continue // nobody can read a held topic, and RuleClosed or RuleServed has it
		}
		for _, r := range p.movingReaders(topic) {
			if o, proved := p.delivery(topic, r); !proved {
				list = append(list, o.leftIf(p.left[o.Name] || p.leftTopic(topic)))
			}
		}
	}
	return list
}

// delivery judges one group in the new queues of one topic.
func (p prover) delivery(topic string, r reader) (o Obligation, proved bool) {
	const remedy = "if its queues are assigned, give it the new ones"
	name := typeGroup.of(r.group)
	stuck, overdue := p.stuck(topic, r.group)
	switch {
	case r.broadcasting && p.target.stored(topic) > 0:
		return unseen(name, "it broadcasts "+topic+", so only its consumers know whether they read "+p.To), false
	case stuck == 0:
		return o, true
	case overdue && !p.runs(topic, r.group):
		// The text has no count, because the backlog grows, and the drain goes on while such a text changes.
		o = unseen(name, fmt.Sprintf("it does not consume %s on %s, and no broker can tell whether it is idle or behind a proxy; %s", topic, p.To, remedy))
		o.Count = stuck
		return o, false
	}
	return draining(name, stuck, fmt.Sprintf("it has not advanced on %s, where %d messages of %s wait; %s", p.To, stuck, topic, remedy)), false
}

// movingReaders lists the groups that the move of a topic can strand: all that read it on the old group,
// and those that run on the new one.
func (p prover) movingReaders(topic string) []reader {
	list := p.source.readersOf(topic)
	for _, r := range p.target.readersOf(topic) {
		if _, listed := p.source.readers[topic][r.group]; !listed && p.runs(topic, r.group) {
			list = append(list, r)
		}
	}
	return list
}

// runs reports whether a reader of a topic is connected to either group, or was seen to consume.
func (p prover) runs(topic, group string) bool {
	return slices.ContainsFunc([]*inventory{p.source, p.target}, func(in *inventory) bool {
		return in.readers[topic][group].connected || p.progress.advanced(subscription{in.name, topic, group})
	})
}

// stuck counts a group's backlog in those new queues in which it does not advance.
// It is overdue once a part of it has waited for two route polls.
func (p prover) stuck(topic, group string) (n int64, overdue bool) {
	for id, q := range p.target.queues[topic] {
		backlog := q.after(p.target.committed(topic, group)[id])
		mark, watched := p.progress.mark(subscription{p.To, topic, group}, id)
		waitedOut := !watched || p.began.Sub(mark.waitingSince) >= p.quietTime()
		advancing := mark.rose && !waitedOut
		if backlog > 0 && !advancing {
			n, overdue = n+backlog, overdue || waitedOut
		}
	}
	return n, overdue
}
