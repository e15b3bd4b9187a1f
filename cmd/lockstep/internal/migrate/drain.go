package migrate

import (
	"fmt"
	"slices"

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
	err := m.from.tellSlaves(source, setBrokerPermission(perm))
	if err == nil {
		_, err = m.from.call(setBrokerPermission(perm))
	}
	switch {
	case err == nil:
		m.done(fmt.Sprintf("%s: %s=%d, so no route offers it for writing or for creating topics", m.From, keyPermission, perm))
	case answered(err):
		return refusedError{fmt.Errorf("set %s=%d: %w; repeat the command, or set it on the brokers yourself", keyPermission, perm, err)}
	}
	return err
}

// blindSpots names the consumer groups about which the brokers know too little for an obligation.
func (l *look) blindSpots() (notes []string) {
	heard := map[string]bool{}
	for _, readers := range l.source.readers {
		for group := range readers {
			heard[group] = true
		}
	}
	var silent, oneSided []string
	for _, group := range sortedKeys(l.source.consumers) {
		switch connected := len(l.source.consumers[group].ConnectionSet) > 0; {
		case !heard[group]:
			silent = append(silent, group)
		case connected && l.target.hasGroup(group) && len(l.target.consumers[group].ConnectionSet) == 0:
			oneSided = append(oneSided, group)
		}
	}
	if len(silent) > 0 {
		notes = append(notes, fmt.Sprintf("%d consumer groups have no offset and no subscription on %s (%s): "+
			"if one broadcasts or keeps its own offsets, check it yourself", len(silent), l.source.name, summary(silent)))
	}
	if idle := l.idleWithBacklog(); len(idle) > 0 {
		notes = append(notes, fmt.Sprintf("%d consumer groups have a backlog on %s and no connection (%s): "+
			"if one runs behind a proxy with assigned queues, give it the new ones", len(idle), l.target.name, summary(idle)))
	}
	if len(oneSided) > 0 {
		notes = append(notes, fmt.Sprintf("%d consumer groups are connected to %s and not to %s (%s): check that they can reach it",
			len(oneSided), l.source.name, l.target.name, summary(oneSided)))
	}
	return notes
}

// idleWithBacklog lists the groups that have messages on the new group, and that neither group sees running.
func (l *look) idleWithBacklog() []string {
	idle := map[string]bool{}
	for topic := range l.target.queues {
		for group, r := range l.target.readers[topic] {
			if !r.connected && !l.source.readers[topic][group].connected && l.target.backlog(topic, group) > 0 {
				idle[group] = true
			}
		}
	}
	return sortedKeys(idle)
}
