package admincmd

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/topicchange"
	"lockstep/node/wire"
)

// topicFlags are the flags of topic create and topic update.
type topicFlags struct {
	*scope
	consent  consent
	accepted compare.Accepted
	queues   int32
	perm     topicPerm
	kind     string
}

const guardHelp = `A change that moves the keys of a FIFO topic to other queues needs paused producers and
an empty backlog on all groups, or --accept-loss.`

func (f *topicFlags) add(c *cobra.Command) {
	c.Flags().Int32Var(&f.queues, "queues", f.queues, "`N` queues on each broker group")
	c.Flags().Var(&f.perm, "perm", "rw, r, w or none")
	c.Flags().StringVar(&f.kind, "type", "", "the `TYPE` of messages that gRPC clients may send: NORMAL, FIFO, DELAY, TRANSACTION or MIXED")
	f.consent.flags(c)
}

// appliedTo returns a configuration with the flags that were given.
func (f *topicFlags) appliedTo(cmd *cobra.Command, c wire.TopicConfig) wire.TopicConfig {
	if cmd.Flags().Changed("queues") {
		c.ReadQueueNums, c.WriteQueueNums = f.queues, f.queues
	}
	if cmd.Flags().Changed("perm") {
		c.Perm = c.Perm&^int32(readWrite) | int32(f.perm)
	}
	attributes := map[string]string{}
	maps.Copy(attributes, c.Attributes)
	if f.kind != "" {
		attributes[compare.TypeAttribute] = strings.ToUpper(f.kind)
	}
	c.Attributes = attributes
	return c
}

// read asks every known group for the topic, also those out of scope.
func (f *topicFlags) read(cmd *cobra.Command, topic string) (*topicchange.Change, error) {
	if err := f.accepted.Check(); err != nil {
		return nil, err
	}
	change := &topicchange.Change{
		Topic: topic, Salt: compare.SaltFor(&f.Client), Accepted: f.accepted,
		Say: func(text string) { say(cmd, text) },
	}
	change.Consent = func(risk string) error {
		err := f.consent.confirm(cmd, f.tool, "topic "+cmd.Name(), topic, risk)
		if remoting.Denied(err) && len(change.Risks) == 0 { // the order of its keys is up to the topic's owner
			say(cmd, "warning: no audit record is kept, because that needs the right LoseData")
			return nil
		}
		return err
	}
	for _, g := range f.surveyed.Groups {
		if f.surveyed.Superseded(g) {
			continue // a topic's route knows a group by its name alone
		}
		group := topicchange.Group{Cluster: g.Cluster, Name: g.Name, Selected: f.selects(g)}
		m := f.masterOf(f.surveyed, g)
		if group.Selected || (m.addr != "" && !g.Stopped()) {
			group.Master = m.peer()
		}
		change.Groups = append(change.Groups, group)
	}
	if err := change.Read(); err != nil {
		change.Close()
		return nil, err
	}
	return change, nil
}

// store writes the topic on each master. It also writes an unchanged topic, because the answer then waits until an
// earlier attempt is replicated.
func (f *topicFlags) store(cmd *cobra.Command, masters []master, change *topicchange.Change, want topicchange.Layout, result string) error {
	return change.Apply(want, func() error {
		return f.apply(cmd, masters, result, func(m master) error {
			config, stored := want[m.group], change.Stored[m.group].Attributes
			// RocketMQ refuses to set some attributes of an existing topic again.
			maps.DeleteFunc(config.Attributes, func(key, value string) bool { return stored[key] == value })
			_, err := m.call(topicchange.Put(config))
			return err
		})
	})
}

func newTopicCreate(s *scope) *cobra.Command {
	f := &topicFlags{scope: s, queues: 8, perm: readWrite}
	c := &cobra.Command{Use: "create TOPIC", Short: "Create a topic on the broker groups that lack it", Args: cobra.ExactArgs(1), RunE: s.change(f.create)}
	c.Long = `Create a topic on the broker groups that lack it. If its cluster has it already, it keeps
its type and attributes, and its queues and permission unless you give them. The new group
first gets the consumer groups that it lacks, which start at its first message.
A group that lacks a user of the topic, or a Deny rule for it, is refused.

` + guardHelp
	f.add(c)
	acceptFlag(c, &f.accepted)
	return c
}

func (f *topicFlags) create(cmd *cobra.Command, args []string, masters []master) error {
	topic := args[0]
	change, err := f.read(cmd, topic)
	if err != nil {
		return err
	}
	defer change.Close()
	change.Creates = true
	want := topicchange.Layout{}
	for _, m := range masters {
		want[m.group], err = f.created(cmd, change, m)
		if err != nil {
			return err
		}
	}
	return f.store(cmd, masters, change, want, "has topic "+topic)
}

// created returns the configuration that topic create leaves on one group.
func (f *topicFlags) created(cmd *cobra.Command, change *topicchange.Change, m master) (wire.TopicConfig, error) {
	if old, exists := change.Stored[m.group]; exists {
		c := f.appliedTo(cmd, old)
		sameQueues := c.ReadQueueNums == old.ReadQueueNums && c.WriteQueueNums == old.WriteQueueNums
		if !sameQueues || c.Perm != old.Perm || compare.TopicType(c) != compare.TopicType(old) {
			return c, fmt.Errorf("topic %s exists on %s with other settings: use lockstep admin topic update", change.Topic, m.group)
		}
		return c, nil
	}
	template, extends, err := change.Template(m.cluster)
	if !extends {
		template = wire.TopicConfig{
			TopicName: change.Topic, TopicFilterType: wire.FilterTypeSingleTag,
			ReadQueueNums: f.queues, WriteQueueNums: f.queues, Perm: int32(f.perm),
		}
	}
	c := f.appliedTo(cmd, template)
	switch {
	case err != nil || !extends:
	case compare.TopicType(c) != compare.TopicType(template):
		err = fmt.Errorf("topic %s has the type %s on other groups: omit --type, or use lockstep admin topic update",
			change.Topic, compare.TopicType(template))
	case topicPerm(c.Perm)&readWrite != readWrite && !cmd.Flags().Changed("perm"):
		err = fmt.Errorf("topic %s is fully open on no group, as during a migration: give --perm with --broker-group %s", change.Topic, m.group)
	}
	return c, err
}

func newTopicUpdate(s *scope) *cobra.Command {
	f := &topicFlags{scope: s}
	c := &cobra.Command{Use: "update TOPIC", Args: cobra.ExactArgs(1), RunE: s.change(f.update)}
	c.Short = "Change a topic's queue count, permission or message type"
	c.Long = c.Short + ".\n\n" + guardHelp
	f.add(c)
	c.Flag("perm").DefValue = ""
	c.MarkFlagsOneRequired("queues", "perm", "type")
	return c
}

func (f *topicFlags) update(cmd *cobra.Command, args []string, masters []master) error {
	topic := args[0]
	change, err := f.read(cmd, topic)
	if err != nil {
		return err
	}
	defer change.Close()
	var holders []master
	want := topicchange.Layout{}
	for _, m := range masters {
		if _, unfinished := change.Unfinished[m.group]; unfinished {
			return fmt.Errorf("the creation of topic %s on %s was interrupted: repeat lockstep admin topic create", topic, m.group)
		}
		if old, exists := change.Stored[m.group]; exists {
			holders, want[m.group] = append(holders, m), f.appliedTo(cmd, old)
		}
	}
	if len(holders) == 0 {
		return fmt.Errorf("%q: %w", topic, errNoTopic)
	}
	if cmd.Flags().Changed("queues") {
		change.Risks, err = resizeRisks(holders, topic, f.queues)
		if err != nil {
			return err
		}
	}
	return f.store(cmd, holders, change, want, "updated")
}

// resizeRisks returns a risk if the new count removes queues. It does so even if they are empty, because a send may be under way.
func resizeRisks(masters []master, topic string, count int32) ([]string, error) {
	if count < 1 {
		return nil, remoting.UsageError("--queues must be at least 1")
	}
	queues, err := queueRanges(masters, topic)
	if err != nil || !slices.ContainsFunc(queues, func(q queueRange) bool { return q.Queue >= count }) {
		return nil, err
	}
	const risk = "%d stored messages in queues %d and above of topic %s become unreadable"
	return []string{fmt.Sprintf(risk, storedFrom(queues, count), count, topic)}, nil
}
