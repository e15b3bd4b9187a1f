package migrate

import (
	"errors"
	"fmt"
	"slices"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

// perms are a topic's stored permissions on the two groups. They are the whole state of its switch.
type perms struct{ from, to int32 }

// held reports whether the new queues are unreadable while the old ones are read.
func (p perms) held() bool { return p.from&wire.PermRead != 0 && p.to&wire.PermRead == 0 }

// step is the next change of a topic's switch.
type step uint8

const (
	stepNone   step = iota // the topic has moved
	stepHide               // make the new queues unreadable
	stepOpen               // make the new queues writable, once all clients know how they are read
	stepClose              // make the old queues read-only, once all name servers offer the new ones
	stepReveal             // make the new queues readable, once the old ones are consumed and still
)

// next is the rule of a switch. Some group takes writes at every moment, and the new queues of an
// ordered topic are never readable while the old ones can get or deliver a message. A held topic
// stays ordered even if the command is repeated without the flag.
func (p perms) next(ordered bool) step {
	switch oldWritable := p.from&wire.PermWrite != 0; {
	case oldWritable && ordered && p.to&wire.PermRead != 0:
		return stepHide
	case oldWritable && p.to&wire.PermWrite == 0:
		return stepOpen
	case oldWritable:
		return stepClose
	case p.held():
		return stepReveal
	}
	return stepNone
}

// after returns the permissions that a step leaves.
func (p perms) after(s step) perms {
	switch s {
	case stepHide:
		p.to &^= wire.PermRead
	case stepOpen:
		p.to |= wire.PermWrite
	case stepClose:
		p.from &^= wire.PermWrite
	case stepReveal:
		p.to |= wire.PermRead
	}
	return p
}

// topicSwitch is a topic on its way.
type topicSwitch struct {
	name    string
	ordered bool
	hidden  bool // this command has seen or made the new queues unreadable
	guarded bool // the guard has yet to allow the first step that moves its keys
	moved   bool
	still   stillness
}

// Switch copies, and then moves the writes of the selected topics. It changes nothing if something is refused.
func (m *Move) Switch() error {
	topics, err := m.prepareSwitch()
	if err != nil {
		return fmt.Errorf("nothing was switched:\n%w", err)
	}
	err = m.repeat(func() (string, error) {
		obstacle, err := m.advanceAll(topics)
		if err != nil { // what happened meanwhile is unknown
			for _, t := range topics {
				t.still = stillness{}
			}
		}
		return obstacle, err
	})
	if err != nil && slices.ContainsFunc(topics, func(t *topicSwitch) bool { return t.hidden && !t.moved }) {
		return fmt.Errorf("%w\nordered topics may be unreadable on %s until then; lockstep admin migrate abort ends that", err, m.To)
	}
	if err != nil {
		return err
	}
	return m.repeat(m.copyLatecomers)
}

// copyLatecomers copies the consumer groups that were created during the switch. What is refused by now is for
// the drain to report: the writes have moved, and a consumer may only be reconnecting.
func (m *Move) copyLatecomers() (obstacle string, err error) {
	l, err := m.look(forPlan)
	if err != nil {
		return "", err
	}
	plan := makePlan(m.Options, l, m.progress)
	if plan.overLimit {
		return "", refusedError{plan.refusals()}
	}
	plan.guardOrder(m.Options, l)
	err = m.apply(plan.Items, l.target)
	if remoting.Answered(err) {
		return "", refusedError{err}
	}
	return "", err
}

func (m *Move) prepareSwitch() (topics []*topicSwitch, err error) {
	l, err := m.lookAhead(forPlan)
	if err != nil {
		return nil, err
	}
	plan := makePlan(m.Options, l, m.progress)
	plan.guardOrder(m.Options, l)
	if err := plan.refusals(); err != nil {
		return nil, err
	}
	guarded := l.guarded(m.Options)
	for _, name := range plan.topics {
		topics = append(topics, &topicSwitch{name: name, ordered: slices.Contains(m.Ordered, name), guarded: slices.Contains(guarded, name)})
	}
	return topics, m.apply(plan.Items, l.target)
}

// lookAtSwitch reads only what the unfinished topics need.
func (m *Move) lookAtSwitch(topics []*topicSwitch) (l *look, err error) {
	if l, err = m.beginLook(); err != nil {
		return nil, err
	}
	var moving, ordered []string
	for _, t := range topics {
		moving = append(moving, t.name)
		if t.guarded || l.holds(m.Options, t.name) {
			ordered = append(ordered, t.name)
		}
	}
	if len(ordered) > 0 {
		err = errors.Join(m.from.readConsumers(l.source), m.to.readConsumers(l.target))
		if err == nil {
			err = errors.Join(m.from.readQueues(l.source, ordered), m.from.readDeliveries(l.source), m.to.readQueues(l.target, ordered))
		}
	}
	if err == nil {
		l.routes, err = m.namesrvs.routes(moving)
	}
	if err == nil {
		err = m.readRemaining(l)
	}
	if err != nil {
		return nil, err
	}
	l.left, l.ended = m.left, m.world.now()
	m.progress.observe(l, m.quietTime())
	return l, nil
}

// advanceAll takes every step whose condition holds. It returns what the next ones wait for.
func (m *Move) advanceAll(all []*topicSwitch) (string, error) {
	topics := slices.DeleteFunc(slices.Clone(all), func(t *topicSwitch) bool { return t.moved })
	l, err := m.lookAtSwitch(topics)
	if err != nil {
		return "", err
	}
	var obstacles []string
	due := map[step][]string{}
	for _, t := range topics {
		s, obstacle, err := m.nextStep(l, t)
		if err == nil && obstacle == "" {
			obstacle = t.guard(m.Options, l, s)
		}
		switch {
		case err != nil:
			return "", err
		case s == stepNone:
			t.moved = true
			continue
		case obstacle == "":
			t.still, obstacle = stillness{}, "its permissions are changing"
			due[s] = append(due[s], t.name)
		}
		obstacles = append(obstacles, "topic "+t.name+": "+obstacle)
	}
	for _, t := range topics {
		// From here on the new queues may be readable by this command's doing.
		t.hidden = t.hidden && !slices.Contains(due[stepReveal], t.name)
	}
	return summary(obstacles), m.takeSteps(l, due)
}

// nextStep returns a topic's next step, and the first condition of that step that does not hold.
func (m *Move) nextStep(l *look, t *topicSwitch) (s step, obstacle string, err error) {
	p, both := l.perms(t.name)
	switch {
	case !both && l.left[typeTopic.of(t.name)]:
		return stepNone, "", nil
	case !both:
		return s, "", refusedError{fmt.Errorf("topic %s was deleted during the switch: repeat the command", t.name)}
	case t.hidden && p.to&wire.PermRead != 0:
		t.hidden = false
		return s, "", refusedError{fmt.Errorf("topic %s was made readable on %s by abort or by somebody else, so the switch has stopped", t.name, m.To)}
	}
	t.hidden = p.held()
	if s = p.next(t.ordered); s == stepNone || s == stepHide {
		return s, "", nil
	}
	if obstacle = m.obstacleTo(s, l, t.name); obstacle != "" {
		t.still = stillness{}
		return s, obstacle, nil
	}
	switch {
	// A broadcasting consumer starts at the end of a queue that is new to it, and a long poll outlives a permission.
	case s == stepOpen && t.still.observe(l, "") < m.quietTime():
		obstacle = "clients get two route polls to learn of the new queues"
	case s == stepReveal && t.still.observe(l, fmt.Sprint(l.source.addr, l.source.written(t.name))) < m.quietTime():
		obstacle = "the old queues must be still for two route polls"
	}
	return s, obstacle, nil
}

// obstacleTo returns a condition of a step, apart from time, that does not hold.
func (m *Move) obstacleTo(s step, l *look, topic string) string {
	p, _ := l.perms(topic)
	if misrouted := misroutes(l.routes[topic], m.To, p.to); misrouted != "" {
		return misrouted
	}
	if namesrv := offersWrites(l.routes[topic], m.From); namesrv != "" && p.from&wire.PermWrite == 0 {
		return fmt.Sprintf("name server %s still routes writes to %s", namesrv, m.From)
	}
	switch {
	case s == stepOpen && p.held(): // the last moment at which nothing pauses
		if blockers := l.blockers(topic, m.progress); len(blockers) > 0 {
			return "not begun, because of group " + blockers[0].group + ": " + blockers[0].why
		}
	case s == stepReveal:
		for _, o := range l.backlogs(topic) {
			if !o.settled() {
				return "held back, because " + o.Name.value() + ": " + o.Detail
			}
		}
	}
	return ""
}

// takeSteps performs the steps that are due. The old queues of an ordered topic close right after the new ones
// have opened, if the name servers show that by then.
func (m *Move) takeSteps(l *look, due map[step][]string) error {
	for _, topic := range due[stepReveal] {
		if err := m.reveal(l, topic); err != nil {
			return fmt.Errorf("topic %s: %w", topic, err)
		}
	}
	ordered := slices.DeleteFunc(slices.Clone(due[stepOpen]), func(topic string) bool { return !l.held(topic) })
	if err := m.take(stepOpen, l, ordered); err != nil {
		return err
	}
	routes, err := m.namesrvs.routes(ordered)
	if err != nil {
		return err
	}
	routed := slices.DeleteFunc(ordered, func(topic string) bool { return misroutes(routes[topic], m.To, wire.PermWrite) != "" })
	if err := m.take(stepClose, l, slices.Concat(routed, due[stepClose])); err != nil {
		return err
	}
	if err := m.take(stepHide, l, due[stepHide]); err != nil {
		return err
	}
	return m.take(stepOpen, l, slices.DeleteFunc(due[stepOpen], l.held))
}

// take performs one step for some topics.
func (m *Move) take(s step, l *look, topics []string) error {
	group, changes := m.to, make([]wire.TopicConfig, len(topics))
	for i, topic := range topics {
		p, _ := l.perms(topic)
		changes[i] = withPerm(l.target.topics[topic], p.after(s).to)
		if s == stepClose {
			group, changes[i] = m.from, withPerm(l.source.topics[topic], p.after(s).from)
		}
	}
	text := map[step]string{
		stepHide:  "unreadable on " + m.To + " until " + m.From + " is consumed",
		stepOpen:  "writable on " + m.To,
		stepClose: "closed for writes on " + m.From,
	}[s]
	return group.putTopics(changes, func(topic string) { m.done("topic " + topic + ": " + text) })
}
