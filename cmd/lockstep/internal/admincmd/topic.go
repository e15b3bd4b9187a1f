package admincmd

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

func init() {
	register(func(t *tool) *cobra.Command {
		s := &scope{tool: t}
		return s.flags(parent("topic", "List, show, create, update and delete topics",
			newTopicList(s), newTopicShow(s), newTopicCreate(s), newTopicUpdate(s), newTopicDelete(s)))
	})
}

func (m master) topics() (map[string]wire.TopicConfig, error) {
	table, err := remoting.Topics(m.call)
	return table.Topics, err
}

// placement is a topic on the broker groups that have it.
type placement struct {
	masters []master
	configs map[master]wire.TopicConfig
}

var errNoTopic = errors.New("no such topic: lockstep admin topic list shows the topics")

func findTopic(masters []master, topic string) (placement, error) {
	p := placement{configs: map[master]wire.TopicConfig{}}
	for _, m := range masters {
		c, err := remoting.Body[wire.TopicConfig](m.call(wire.NewRequest(wire.ReqGetTopicConfig, 0, wire.TopicRequest{Topic: topic}, nil)))
		if err == nil {
			p.masters, p.configs[m] = append(p.masters, m), c
		} else if !remoting.HasCode(err, wire.CodeTopicNotExist) {
			return p, err
		}
	}
	if len(p.masters) == 0 {
		return p, fmt.Errorf("%q: %w", topic, errNoTopic)
	}
	return p, nil
}

// queueRange is the offsets of a queue's stored messages.
type queueRange struct {
	Group string `json:"brokerGroup"`
	Queue int32  `json:"queue"`
	First int64  `json:"firstOffset"`
	End   int64  `json:"endOffset"`
}

func queueRanges(masters []master, topic string) (list []queueRange, err error) {
	for _, m := range masters {
		stats, err := remoting.Body[wire.TopicStats](m.call(wire.NewRequest(wire.ReqGetTopicStats, 0, wire.TopicRequest{Topic: topic}, nil)))
		if err != nil {
			return nil, err
		}
		for _, q := range slices.SortedFunc(maps.Keys(stats.OffsetTable), compareQueues) {
			list = append(list, queueRange{m.group, q.QueueID, stats.OffsetTable[q].MinOffset, stats.OffsetTable[q].MaxOffset})
		}
	}
	return list, nil
}

// storedFrom counts the messages in the queues from an id on.
func storedFrom(queues []queueRange, id int32) (n int64) {
	for _, q := range queues {
		if q.Queue >= id {
			n += q.End - q.First
		}
	}
	return n
}

type topicRow struct {
	Topic       string    `json:"topic"`
	Group       string    `json:"brokerGroup"`
	ReadQueues  int32     `json:"readQueues"`
	WriteQueues int32     `json:"writeQueues"`
	Perm        topicPerm `json:"perm"`
}

func newTopicList(s *scope) *cobra.Command {
	var system bool
	c := &cobra.Command{Use: "list", Short: "List the topics", Args: cobra.NoArgs, RunE: s.run(func(cmd *cobra.Command, _ []string, masters []master) error {
		rows, text := []topicRow{}, newTable("TOPIC", "BROKER GROUP", "READ QUEUES", "WRITE QUEUES", "PERM")
		for _, m := range masters {
			topics, err := m.topics()
			if err != nil {
				return err
			}
			own, err := remoting.Body[wire.TopicList](m.call(wire.NewRequest(wire.ReqBrokerSystemTopics, 0, nil, nil)))
			if err != nil {
				return err
			}
			for _, name := range slices.Sorted(maps.Keys(topics)) {
				if c := topics[name]; system || !slices.Contains(own.TopicList, name) {
					r := topicRow{name, m.group, c.ReadQueueNums, c.WriteQueueNums, topicPerm(c.Perm)}
					rows = append(rows, r)
					text.row(name, m.group, number(r.ReadQueues), number(r.WriteQueues), r.Perm.String())
				}
			}
		}
		return show(cmd, s.tool, rows, text)
	})}
	c.Flags().BoolVar(&system, "system", false, "include the brokers' own topics")
	return c
}

func newTopicShow(s *scope) *cobra.Command {
	return &cobra.Command{Use: "show TOPIC", Short: "Show a topic's queues", Args: cobra.ExactArgs(1), RunE: s.run(func(cmd *cobra.Command, args []string, masters []master) error {
		p, err := findTopic(masters, args[0])
		if err != nil {
			return err
		}
		queues, err := queueRanges(p.masters, args[0])
		if err != nil {
			return err
		}
		text := newTable("BROKER GROUP", "QUEUE", "FIRST", "END", "MESSAGES")
		for _, q := range queues {
			text.row(q.Group, number(q.Queue), number(q.First), number(q.End), number(q.End-q.First))
		}
		return show(cmd, s.tool, queues, text)
	})}
}

// topicPerm is RocketMQ's permission mask as a flag.
type topicPerm int32

const readWrite = topicPerm(wire.PermRead | wire.PermWrite)

var permNames = map[topicPerm]string{0: "none", topicPerm(wire.PermRead): "r", topicPerm(wire.PermWrite): "w", readWrite: "rw"}

// String names the read and write bits.
func (p *topicPerm) String() string { return permNames[*p&readWrite] }

// Type is the flag's placeholder.
func (*topicPerm) Type() string { return "PERM" }

// Set reads a name or RocketMQ's number.
func (p *topicPerm) Set(text string) error {
	for perm, name := range permNames {
		if text == name || text == number(perm) {
			*p = perm
			return nil
		}
	}
	return errors.New("write rw, r, w or none")
}

// typeAttribute says which messages a topic takes from gRPC clients.
const typeAttribute = "message.type"

const typeUsage = "the `TYPE` of messages that gRPC clients may send: NORMAL, FIFO, DELAY, TRANSACTION or MIXED"

// putTopic keeps the topic's message type if kind is "".
func (m master) putTopic(c wire.TopicConfig, kind string) error {
	attributes := ""
	if kind != "" {
		attributes = "+" + typeAttribute + "=" + strings.ToUpper(kind)
	}
	_, err := m.call(wire.NewRequest(wire.ReqCreateTopic, 0, wire.CreateTopicRequest{Topic: c.TopicName, DefaultTopic: c.TopicName, ReadQueueNums: c.ReadQueueNums,
		WriteQueueNums: c.WriteQueueNums, Perm: c.Perm, TopicFilterType: c.TopicFilterType, TopicSysFlag: c.TopicSysFlag, Order: c.Order, Attributes: attributes}, nil))
	return err
}

func newTopicCreate(s *scope) *cobra.Command {
	var queues int32
	var kind string
	perm := readWrite
	c := &cobra.Command{Use: "create TOPIC", Short: "Create a topic on the broker groups that lack it", Args: cobra.ExactArgs(1), RunE: s.run(func(cmd *cobra.Command, args []string, masters []master) error {
		p, err := findTopic(masters, args[0])
		if err != nil && !errors.Is(err, errNoTopic) {
			return err
		}
		for _, m := range p.masters {
			if old := p.configs[m]; old.ReadQueueNums != queues || old.WriteQueueNums != queues || old.Perm != int32(perm) ||
				kind != "" && !strings.EqualFold(kind, cmp.Or(old.Attributes[typeAttribute], "NORMAL")) {
				return fmt.Errorf("topic %s exists on %s with other settings: use lockstep admin topic update", args[0], m.group)
			}
		}
		return s.apply(cmd, masters, "has topic "+args[0], func(m master) error {
			if old, ok := p.configs[m]; ok {
				return m.putTopic(old, "") // waits until an earlier attempt is replicated
			}
			return m.putTopic(wire.TopicConfig{TopicName: args[0], ReadQueueNums: queues, WriteQueueNums: queues, Perm: int32(perm), TopicFilterType: wire.FilterTypeSingleTag}, kind)
		})
	})}
	c.Flags().Int32Var(&queues, "queues", 8, "`N` queues on each broker group")
	c.Flags().Var(&perm, "perm", "rw, r, w or none")
	c.Flags().StringVar(&kind, "type", "", typeUsage)
	return c
}

func newTopicUpdate(s *scope) *cobra.Command {
	var k consent
	var queues int32
	var kind string
	var perm topicPerm
	c := &cobra.Command{Use: "update TOPIC", Short: "Change a topic's queue count, permission or message type", Args: cobra.ExactArgs(1), RunE: s.run(func(cmd *cobra.Command, args []string, masters []master) error {
		p, err := findTopic(masters, args[0])
		resize := cmd.Flags().Changed("queues")
		if err == nil && resize {
			err = s.confirmResize(cmd, &k, p.masters, args[0], queues)
		}
		if err != nil {
			return err
		}
		return s.apply(cmd, p.masters, "updated", func(m master) error {
			config := p.configs[m]
			if resize {
				config.ReadQueueNums, config.WriteQueueNums = queues, queues
			}
			if cmd.Flags().Changed("perm") {
				config.Perm = config.Perm&^int32(readWrite) | int32(perm)
			}
			return m.putTopic(config, kind)
		})
	})}
	c.Flags().Int32Var(&queues, "queues", 0, "`N` queues on each broker group")
	c.Flags().Var(&perm, "perm", "rw, r, w or none")
	c.Flags().StringVar(&kind, "type", "", typeUsage)
	c.Flag("perm").DefValue = ""
	c.MarkFlagsOneRequired("queues", "perm", "type")
	k.flags(c)
	return c
}

// confirmResize asks even if the removed queues are empty, because a send may be under way.
func (s *scope) confirmResize(cmd *cobra.Command, k *consent, masters []master, topic string, count int32) error {
	if count < 1 {
		return remoting.UsageError("--queues must be at least 1")
	}
	queues, err := queueRanges(masters, topic)
	if err != nil || !slices.ContainsFunc(queues, func(q queueRange) bool { return q.Queue >= count }) {
		return err
	}
	return k.confirm(cmd, s.tool, "topic update", topic, fmt.Sprintf("%d stored messages in queues %d and above of topic %s become unreadable", storedFrom(queues, count), count, topic))
}

func newTopicDelete(s *scope) *cobra.Command {
	var k consent
	c := &cobra.Command{Use: "delete TOPIC", Short: "Delete a topic with its messages and offsets", Args: cobra.ExactArgs(1), RunE: s.run(func(cmd *cobra.Command, args []string, masters []master) error {
		if len(s.only) > 0 {
			return remoting.UsageError("name servers can only delete a topic's whole route: omit --broker-group, or use topic update --perm none")
		}
		topic := args[0]
		risk, err := s.deletionRisk(masters, topic)
		if err != nil {
			return err
		}
		if err := k.confirm(cmd, s.tool, "topic delete", topic, risk); err != nil {
			return err
		}
		err = s.apply(cmd, masters, "deleted", func(m master) error {
			_, err := m.call(wire.NewRequest(wire.ReqDeleteTopicInBroker, 0, wire.TopicRequest{Topic: topic}, nil))
			return err
		})
		if err != nil {
			return err
		}
		return s.deleteRoute(topic)
	})}
	k.flags(c)
	return c
}

func (s *scope) deletionRisk(masters []master, topic string) (string, error) {
	p, err := findTopic(masters, topic)
	if errors.Is(err, errNoTopic) {
		if _, err := s.Route(topic); err == nil {
			return "only the route that an unfinished deletion left behind", nil
		}
	}
	if err != nil {
		return "", err
	}
	queues, err := queueRanges(p.masters, topic)
	return fmt.Sprintf("%d stored messages of topic %s, its pending messages, and all consumer offsets in it", storedFrom(queues, 0), topic), err
}

func (s *scope) deleteRoute(topic string) error {
	var errs []error
	for _, addr := range s.Namesrvs() {
		if _, err := s.Call(addr, wire.NewRequest(wire.ReqDeleteTopicInNamesrv, 0, wire.DeleteTopicInNamesrvRequest{Topic: topic}, nil)); err != nil {
			errs = append(errs, fmt.Errorf("name server %s may keep the route until it restarts or the command is repeated: %w", addr, err))
		}
	}
	return errors.Join(errs...)
}
