package mqadmin

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/cmd/lockstep/internal/topicchange"
	"lockstep/internal/program"
	"lockstep/node/wire"
)

// topicGuard makes updateTopic check and prepare what lockstep admin topic create does. Its flags are not RocketMQ's.
type topicGuard struct {
	acceptLoss bool
	accepted   []string
}

func (g *topicGuard) flags(c *cobra.Command) {
	c.Flags().BoolVar(&g.acceptLoss, "accept-loss", false, "go ahead although the keys of a FIFO topic can lose their order")
	c.Flags().StringSliceVar(&g.accepted, "accept-difference", nil,
		"extend the topic to a broker group that lacks a user or its Deny rule: `user:NAME` or rules:NAME")
}

func (g *topicGuard) consent(risk string) error {
	if g.acceptLoss {
		return nil
	}
	return remoting.UsageError("nothing was changed: " + risk + "; or give --accept-loss")
}

// change calls store with the request for each master. A group that is new to the topic inherits its attributes.
func (g *topicGuard) change(cmd *cobra.Command, client *remoting.Client, masters []broker, topic wire.CreateTopicRequest,
	store func(map[broker]wire.CreateTopicRequest) error,
) error {
	c := &topicchange.Change{
		Topic: topic.Topic, Groups: groupsAround(client, masters), Salt: compare.SaltFor(client), Accepted: g.accepted,
		Creates: true, Consent: g.consent, Say: func(text string) { cmd.PrintErrln(program.Printable(text)) },
	}
	defer c.Close()
	requests := map[broker]wire.CreateTopicRequest{}
	for _, m := range masters {
		requests[m] = topic
	}
	err := cmp.Or(c.Accepted.Check(), c.Read())
	if remoting.HasCode(err, wire.CodeNoPermission) {
		c.Say("warning: the order of the topic's keys, its readers and its Deny rules were not checked: " + err.Error())
		return store(requests)
	}
	if err != nil {
		return err
	}
	want := topicchange.Layout{}
	for i, m := range masters {
		group := c.Groups[i]
		old, exists := c.Stored[group.Name]
		if !exists {
			if old, _, err = c.Template(group.Cluster); err != nil {
				return err
			}
		}
		want[group.Name] = configAfter(old, topic)
		if !exists && len(old.Attributes) > 0 {
			extended := topic
			extended.Attributes = topicchange.AttributeChanges(want[group.Name])
			requests[m] = extended
		}
	}
	return c.Apply(want, func() error { return store(requests) })
}

// configAfter returns what a request makes of a topic.
func configAfter(old wire.TopicConfig, r wire.CreateTopicRequest) wire.TopicConfig {
	attributes := compare.PlainAttributes(old.Attributes)
	for change := range strings.SplitSeq(r.Attributes, ",") {
		if key, value, sets := strings.Cut(strings.TrimLeft(change, "+-"), "="); sets {
			attributes[key] = value
		} else {
			delete(attributes, key)
		}
	}
	return wire.TopicConfig{
		TopicName: r.Topic, ReadQueueNums: r.ReadQueueNums, WriteQueueNums: r.WriteQueueNums, Perm: r.Perm,
		TopicFilterType: r.TopicFilterType, TopicSysFlag: r.TopicSysFlag, Order: r.Order, Attributes: attributes,
	}
}

// groupsAround lists the masters' groups, and then the other known ones.
func groupsAround(client *remoting.Client, masters []broker) (groups []topicchange.Group) {
	at := func(addr string) *remoting.Peer {
		if addr == "" {
			return nil
		}
		return client.Peer("broker "+addr, addr)
	}
	known, _, _ := knownGroups(client, io.Discard) // -b needs no name server, and then only that broker is checked
	for _, m := range masters {
		for name, g := range known {
			if m.group == "" && g.BrokerAddrs[masterID] == m.addr {
				m.group = name
			}
		}
		if m.group == "" {
			f, _ := client.Call(m.addr, wire.NewRequest(wire.ReqGetBrokerConfig, 0, nil, nil)) // or its address stands for its name
			m.group = cmp.Or(remoting.Settings(f)["brokerName"], m.addr)
		}
		groups = append(groups, topicchange.Group{Cluster: known[m.group].Cluster, Name: m.group, Master: at(m.addr), Selected: true})
		maps.DeleteFunc(known, func(name string, g wire.BrokerData) bool { return name == m.group || g.BrokerAddrs[masterID] == m.addr })
	}
	for _, name := range slices.Sorted(maps.Keys(known)) {
		groups = append(groups, topicchange.Group{Cluster: known[name].Cluster, Name: name, Master: at(known[name].BrokerAddrs[masterID])})
	}
	return groups
}
