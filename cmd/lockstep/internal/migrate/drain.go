package migrate

import (
	"fmt"
	"slices"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// prove lists all obligations after a look.
func (m *Move) prove(l *look, still *stillness) []Obligation {
	p := prover{m.Options, l, m.progress}
	list := p.obligations()
	if slices.ContainsFunc(list, Obligation.unrest) {
		*still = stillness{}
		return append(list, p.still(0))
	}
	return append(list, p.still(still.observe(l, p.fingerprint(list))))
}

// Drain waits until nothing drains any more. It returns the last obligations, also with an error.
func (m *Move) Drain() (last []Obligation, notes []string, err error) {
	var still stillness
	err = m.repeat(func() (string, error) {
		l, err := m.look(forVerdict)
		if err != nil {
			still = stillness{}
			last = []Obligation{{Rule: RuleListed, State: StateUnseen, Detail: err.Error()}}
			return "", err
		}
		last, notes = m.prove(l, &still), l.blindSpots()
		obstacle, seal := nextInDrain(last)
		if seal {
			return m.From + " must be still for two route polls", m.seal(l.source)
		}
		return obstacle, nil
	})
	return last, notes, err
}

// nextInDrain says what a drain waits for, or that it seals the old group now. With neither, the drain is over.
func nextInDrain(list []Obligation) (obstacle string, seal bool) {
	var awaited, needOperator []string
	for _, o := range list {
		switch {
		case o.settled():
		case o.cure == cureSwitch:
			return "", false // such a group never becomes still
		case o.cure == cureSeal:
			seal = true
		case o.Draining:
			awaited = append(awaited, o.String())
		default:
			needOperator = append(needOperator, o.String())
		}
	}
	if len(awaited) > 0 {
		return summary(append(awaited, needOperator...)), false
	}
	return "", seal && len(needOperator) == 0
}

// seal takes the old group out of every route for writing. RocketMQ lets nobody change TBW102 alone.
// It comes last, because a sealed broker refuses the messages that consumers send back.
func (m *Move) seal(source *inventory) error {
	perm := source.permission() &^ wire.PermWrite
	_, err := m.from.callSlaves(source, setBrokerPermission(perm))
	if err == nil {
		_, err = m.from.call(setBrokerPermission(perm))
	}
	switch {
	case err == nil:
		m.done(fmt.Sprintf("%s: %s=%d, so no route offers it for writing or for creating topics", m.From, keyPermission, perm))
	case remoting.Answered(err):
		return refusedError{fmt.Errorf("set %s=%d: %w; repeat the command, or set it on the brokers yourself", keyPermission, perm, err)}
	}
	return err
}

// blindSpots names the groups that are not known to read the new queues, although no message waits for them there.
// No acknowledged message is at stake yet, so they have no obligation. The first one that waits gives them one.
func (l *look) blindSpots() (notes []string) {
	untried := map[string]bool{}
	for _, topic := range l.source.topicsThat(l.source.moves) {
		if !l.source.matters(topic) || l.target.stored(topic) > 0 {
			continue
		}
		for group := range l.source.readers[topic] {
			untried[group] = true
		}
	}
	if len(untried) > 0 {
		notes = append(notes, fmt.Sprintf("%d consumer groups read a topic that has no message on %s yet (%s): "+
			"drain stops at each that leaves one unread, because it is idle or has only the old queues assigned",
			len(untried), l.target.name, summary(sortedKeys(untried))))
	}
	var oneSided []string
	for _, group := range sortedKeys(l.source.consumers) {
		connected := len(l.source.consumers[group].ConnectionSet) > 0
		if connected && l.target.hasGroup(group) && len(l.target.consumers[group].ConnectionSet) == 0 {
			oneSided = append(oneSided, group)
		}
	}
	if len(oneSided) > 0 {
		notes = append(notes, fmt.Sprintf("%d consumer groups are connected to %s and not to %s (%s): check that they can reach it",
			len(oneSided), l.source.name, l.target.name, summary(oneSided)))
	}
	return notes
}
