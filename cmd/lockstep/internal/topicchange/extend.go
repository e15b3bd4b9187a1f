package topicchange

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/node/wire"
)

// Template returns the configuration that a further group of a cluster inherits. It prefers a group on which the topic is open.
func (c *Change) Template(cluster string) (template wire.TopicConfig, found bool, err error) {
	for _, g := range within(cluster, c.in(c.Stored)) {
		config := c.Stored[g.Name]
		if found && compare.TopicType(config) != compare.TopicType(template) {
			return template, true, fmt.Errorf("the groups disagree on the type of topic %s: set it with lockstep admin topic update --type", c.Topic)
		}
		if !found || config.Perm&readWrite > template.Perm&readWrite {
			template, found = config, true
		}
	}
	template.Attributes = maps.Clone(template.Attributes)
	if template.Attributes["reserve.time"] == "-1" { // RocketMQ's way to say that it is not set
		delete(template.Attributes, "reserve.time")
	}
	return template, found, nil
}

// extension is what a group needs so that the topic's readers miss nothing there.
type extension struct {
	Group
	config  wire.TopicConfig
	holds   bool            // it has the topic already, and clients may be using it
	present []string        // the consumer groups that read the topic there already
	state   *compare.State  // as it will be, apart from the topic
	copies  map[string]bool // the consumer groups to write
	modes   []wire.RequestMode
	readers map[string]bool // the consumer groups that read the topic on a donor
	commits map[string]bool // those of them that keep their offsets on brokers, unlike a broadcasting one
	skips   skips
}

// planExtensions changes nothing.
func (c *Change) planExtensions(want Layout) (list []*extension, err error) {
	for _, g := range c.in(want) {
		// Having the topic does not show that a group was prepared: a producer may have created it, or the donors were down.
		_, holds := c.Stored[g.Name]
		if holds && !c.completes(want[g.Name]) {
			continue
		}
		e := &extension{Group: g, config: want[g.Name], holds: holds, copies: map[string]bool{}, readers: map[string]bool{}, commits: map[string]bool{}}
		if err := c.plan(e, want); err != nil {
			if err := e.tolerate(err, ""); err != nil {
				return nil, err
			}
			c.Say("warning: " + g.Name + " gets no consumer groups or start offsets, and its users were not checked: " + err.Error())
			continue
		}
		list = append(list, e)
	}
	return list, nil
}

// completes reports whether a group that has the topic already gets what it lacks.
func (c *Change) completes(want wire.TopicConfig) bool { return c.Creates && want.Perm&readWrite != 0 }

// plan fills an extension in. It finds the topic's readers on all donors before it decides what each donor gives.
func (c *Change) plan(e *extension, want Layout) error {
	// The donors of a new topic are the other groups that get it.
	donors := within(e.Cluster, c.in(c.Stored))
	extends := len(donors) > 0
	if !extends {
		donors = within(e.Cluster, c.in(want))
	}
	donors = slices.DeleteFunc(donors, func(d Group) bool { return d.Name == e.Name })
	if len(donors) == 0 {
		return nil
	}
	stored, err := c.stateOf(e.Group)
	if err != nil {
		return err
	}
	established := slices.ContainsFunc(slices.Collect(maps.Keys(stored.Topics)), stored.UserTopic)
	if established && !extends {
		return nil
	}
	e.state = new(*stored)
	e.state.Groups = maps.Clone(stored.Groups)
	if e.holds {
		if e.present, err = e.Group.readers(c.Topic); err != nil {
			return err
		}
	}
	for _, donor := range donors {
		if err := c.addReaders(e, donor); err != nil {
			return err
		}
	}
	for _, donor := range donors {
		if err := c.inherit(e, donor, c.states[donor.Name].state); err != nil {
			return err
		}
	}
	maps.DeleteFunc(e.readers, func(name string, _ bool) bool { return !e.state.HasGroup(name) })
	return nil
}

// stateRead is the result of reading a group's state.
type stateRead struct {
	state *compare.State
	err   error
}

// stateOf asks each group once.
func (c *Change) stateOf(g Group) (*compare.State, error) {
	read, known := c.states[g.Name]
	if known {
		return read.state, read.err
	}
	read.state, read.err = compare.Read(g.Name, g.Master.Call, c.Salt)
	c.states[g.Name] = read
	if read.err == nil && read.state.Denial != nil {
		c.Say("warning: the users and rules of " + g.Name + " were not compared, so a Deny rule may be missing: that needs a super user")
	}
	if read.err == nil && read.state.ModesUnseen != nil {
		c.Say("warning: no consume modes are copied from or to " + g.Name + ": " + read.state.ModesUnseen.Error())
	}
	return read.state, read.err
}

// addReaders notes the consumer groups that read the topic on a donor.
func (c *Change) addReaders(e *extension, donor Group) error {
	from, err := c.stateOf(donor)
	if err != nil || !from.HasTopic(c.Topic) {
		return err
	}
	readers, err := donor.readers(c.Topic)
	if err == nil {
		err = donor.readTopicsOf(readers, from)
	}
	if err != nil {
		return err
	}
	for _, name := range readers {
		e.readers[name] = true
		e.commits[name] = e.commits[name] || donor.commits(name, c.Stored[donor.Name])
	}
	return nil
}

// inherit adds one donor's consumer groups and modes to an extension.
func (c *Change) inherit(e *extension, donor Group, from *compare.State) error {
	absent, err := c.absentGroups(e, from)
	if err == nil {
		err = donor.readTopicsOf(absent, from)
	}
	if err != nil {
		return err
	}
	for _, name := range absent {
		if config := from.Groups[name]; e.needs(config, donor, from) {
			e.state.Groups[name], e.copies[name] = config, true
		}
	}
	if err := c.checkDifferences(from, e); err != nil {
		return err
	}
	if !from.HasTopic(c.Topic) || e.state.ModesUnseen != nil {
		return nil
	}
	for name, mode := range from.Modes[c.Topic] {
		_, chosen := e.state.Modes[c.Topic][name]
		if !chosen && e.state.HasGroup(name) && !slices.Contains(e.present, name) {
			e.modes = append(e.modes, mode)
		}
	}
	return nil
}

// absentGroups lists the donor's consumer groups that a group lacks. Clients send heartbeats to brokers that have
// none of their topics, so a consumer group with the defaults that has read nothing here counts as absent.
func (c *Change) absentGroups(e *extension, from *compare.State) (absent []string, err error) {
	var plain []string // they have the defaults here, and other settings on the donor
	for name, config := range from.Groups {
		own, exists := e.state.Groups[name]
		switch {
		case compare.SystemGroup(name), c.Accepted.Has(compare.Difference{Kind: compare.KindGroup, Name: name}):
		case !exists:
			absent = append(absent, name)
		case compare.HasDefaults(own) && !compare.HasDefaults(config):
			plain = append(plain, name)
		}
	}
	if err := e.readTopicsOf(plain, e.state); err != nil {
		return nil, err
	}
	used := func(topic string) bool { return e.holds || topic != c.Topic } // an interrupted attempt may have left start offsets
	for _, name := range plain {
		// One that the broker does not show stays as it is, and checkDifferences names it.
		if read := e.topicsOf[name]; read.err == nil && !slices.ContainsFunc(read.topics, used) {
			absent = append(absent, name)
		}
	}
	return absent, nil
}

// needs reports whether an absent consumer group is worth copying. A copy without offsets has a price: when the
// broker group is retired, the drain cannot tell it from a consumer that keeps its own offsets, and asks the operator.
func (e *extension) needs(config wire.SubscriptionGroupConfig, donor Group, from *compare.State) bool {
	name := config.GroupName
	_, hasMode := from.Modes[e.config.TopicName][name]
	automatic := compare.HasDefaults(config) && e.state.On("autoCreateSubscriptionGroup")
	switch {
	case e.readers[name], hasMode:
		return true
	case !automatic && !e.holds: // it must find its settings if it subscribes later
		return true
	}
	read := donor.topicsOf[name]
	return read.err == nil && len(read.topics) == 0 // one that is known to read no topic may read this one
}

// checkDifferences refuses to bring the topic to a group that lacks its users, and warns of the other differences.
func (c *Change) checkDifferences(from *compare.State, e *extension) error {
	to := e.state
	var missing []string
	differs := false
	for _, d := range slices.DeleteFunc(compare.Groups(from, to), c.Accepted.Has) {
		switch {
		case !e.holds && d.Kind == compare.KindUser && to.Users[d.Name] == nil && from.MayUse(d.Name, c.Topic):
			missing = append(missing, d.Name)
		case d.Kind == compare.KindTopic && (!e.holds || d.Name != c.Topic):
		case d.Kind == compare.KindMode && !slices.Contains(e.present, d.Name):
		case d.Kind == compare.KindGroup && !from.HasGroup(d.Name):
		case d.Harmful || d.Rule.Resource == "Topic:"+c.Topic:
			c.Say("warning: " + d.String())
			differs = true
		}
	}
	sync := "lockstep admin sync --from " + from.Name + " --to " + to.Name
	if len(missing) > 0 {
		return fmt.Errorf("%s lacks these users of topic %s: %s. Create them there with mqadmin createUser, and copy their rules with %s; "+
			"or give --accept-difference user:NAME", to.Name, c.Topic, strings.Join(missing, ", "), sync)
	}
	if e.holds { // either group may be the right one
		sync = "lockstep admin sync --help"
	}
	if differs {
		c.Say("Clients of the topic can meet these differences. See " + sync + ".")
	}
	return nil
}

// prepare leaves a new topic closed, so that no message arrives before every reader has its start offsets.
func (c *Change) prepare(e *extension) error {
	names := slices.Sorted(maps.Keys(e.copies))
	var requests []wire.Frame
	for _, name := range names {
		requests = append(requests, e.state.PutGroup(e.state.Groups[name]))
	}
	copied, err := e.write(e.Master.CallAll, names, requests)
	if len(copied) > 0 {
		c.Say("copied consumer groups to " + e.Name + ": " + Summary(copied))
	}
	if err != nil || (len(e.readers) == 0 && len(e.modes) == 0) {
		return err
	}
	config := c.Stored[e.Name]
	if !e.holds {
		config = e.config
		config.Perm, config.ReadQueueNums, config.WriteQueueNums = 0, max(config.ReadQueueNums, config.WriteQueueNums), 0
		if _, err := e.Master.Call(Put(config)); err != nil {
			return err
		}
	}
	names, requests = nil, nil
	for _, mode := range e.modes {
		names, requests = append(names, mode.ConsumerGroup), append(requests, compare.PutMode(mode))
	}
	if _, err := e.write(e.Master.CallAll, names, requests); err != nil {
		return err
	}
	return c.startReaders(e, config.ReadQueueNums)
}
