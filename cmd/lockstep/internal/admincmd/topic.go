package admincmd

import (
	"errors"
	"fmt"
	"maps"
	"slices"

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

var errNoTopic = errors.New("no such topic: lockstep admin topic list shows the topics")

// findTopic returns the masters that have a topic.
func findTopic(masters []master, topic string) (holders []master, err error) {
	for _, m := range masters {
		_, err := m.call(wire.NewRequest(wire.ReqGetTopicConfig, 0, wire.TopicRequest{Topic: topic}, nil))
		if err == nil {
			holders = append(holders, m)
		} else if !remoting.HasCode(err, wire.CodeTopicNotExist) {
			return nil, err
		}
	}
	if len(holders) == 0 {
		return nil, fmt.Errorf("%q: %w", topic, errNoTopic)
	}
	return holders, nil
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
	c := &cobra.Command{Use: "list", Short: "List the topics", Args: cobra.NoArgs}
	c.RunE = s.run(func(cmd *cobra.Command, _ []string, masters []master) error {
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
				if system || !slices.Contains(own.TopicList, name) {
					config := topics[name]
					r := topicRow{name, m.group, config.ReadQueueNums, config.WriteQueueNums, topicPerm(config.Perm)}
					rows = append(rows, r)
					text.row(name, m.group, number(r.ReadQueues), number(r.WriteQueues), r.Perm.String())
				}
			}
		}
		return show(cmd, s.tool, rows, text)
	})
	c.Flags().BoolVar(&system, "system", false, "include the brokers' own topics")
	return c
}

func newTopicShow(s *scope) *cobra.Command {
	c := &cobra.Command{Use: "show TOPIC", Short: "Show a topic's queues", Args: cobra.ExactArgs(1)}
	c.RunE = s.run(func(cmd *cobra.Command, args []string, masters []master) error {
		holders, err := findTopic(masters, args[0])
		if err != nil {
			return err
		}
		queues, err := queueRanges(holders, args[0])
		if err != nil {
			return err
		}
		text := newTable("BROKER GROUP", "QUEUE", "FIRST", "END", "MESSAGES")
		for _, q := range queues {
			text.row(q.Group, number(q.Queue), number(q.First), number(q.End), number(q.End-q.First))
		}
		return show(cmd, s.tool, queues, text)
	})
	return c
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

func newTopicDelete(s *scope) *cobra.Command {
	var k consent
	c := &cobra.Command{Use: "delete TOPIC", Short: "Delete a topic with its messages and offsets", Args: cobra.ExactArgs(1)}
	c.RunE = s.change(func(cmd *cobra.Command, args []string, masters []master) error {
		clusters, err := s.wholeClusters(masters)
		if err != nil {
			return err
		}
		topic := args[0]
		risk, err := s.deletionRisk(masters, topic)
		if err != nil {
			return err
		}
		if spansClusters(s.surveyed.Groups) {
			risk += ", in " + clustersOf(s.groups())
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
		return s.deleteRoute(topic, clusters)
	})
	k.flags(c)
	return c
}

func (s *scope) deletionRisk(masters []master, topic string) (string, error) {
	holders, err := findTopic(masters, topic)
	if errors.Is(err, errNoTopic) {
		if _, err := s.Route(topic); err == nil {
			return "only the route that an unfinished deletion left behind", nil
		}
	}
	if err != nil {
		return "", err
	}
	queues, err := queueRanges(holders, topic)
	return fmt.Sprintf("%d stored messages of topic %s, its pending messages, and all consumer offsets in it", storedFrom(queues, 0), topic), err
}

// wholeClusters returns the clusters whose routes a deletion removes, or one empty name for all.
func (s *scope) wholeClusters(masters []master) (clusters []string, err error) {
	if len(s.only) == 0 {
		return []string{s.cluster}, nil
	}
	for _, m := range masters {
		clusters = append(clusters, m.cluster)
	}
	for _, g := range s.surveyed.Groups {
		if !s.selects(g) && slices.Contains(clusters, g.Cluster) {
			return nil, remoting.UsageError("name servers delete a topic's route for a whole cluster, and " + g.Cluster + " also has " + g.Name +
				": give --cluster " + g.Cluster + " instead of --broker-group, or use topic update --perm none")
		}
	}
	return slices.Compact(clusters), nil
}

func (s *scope) deleteRoute(topic string, clusters []string) error {
	var errs []error
	for _, addr := range s.Namesrvs() {
		for _, cluster := range clusters {
			header := wire.DeleteTopicInNamesrvRequest{Topic: topic, ClusterName: cluster}
			if _, err := s.Call(addr, wire.NewRequest(wire.ReqDeleteTopicInNamesrv, 0, header, nil)); err != nil {
				errs = append(errs, fmt.Errorf("name server %s may keep the route until it restarts or the command is repeated: %w", addr, err))
			}
		}
	}
	return errors.Join(errs...)
}
