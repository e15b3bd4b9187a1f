package admincmd

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/compare"
	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

func init() {
	register(func(t *tool) *cobra.Command {
		s := &scope{tool: t}
		return s.flags(parent("group", "List, show, create, update and delete consumer groups",
			newGroupList(s), newOffsetShow(s), newGroupCreate(s), newGroupDelete(s)))
	})
}

func (m master) consumerGroups() (map[string]wire.SubscriptionGroupConfig, error) {
	table, err := remoting.Groups(m.call)
	return table.Groups, err
}

func (m master) consumerGroup(name string) (wire.SubscriptionGroupConfig, error) {
	return remoting.Body[wire.SubscriptionGroupConfig](m.call(wire.NewRequest(wire.ReqGetGroupConfig, 0, wire.GroupConfigRequest{Group: name}, nil)))
}

// groupOnEach returns a consumer group's settings on each master. A master that lacks the group gets the settings that
// the group has elsewhere in its cluster, or the defaults.
func groupOnEach(masters []master, name string) (map[master]wire.SubscriptionGroupConfig, error) {
	stored := map[master]wire.SubscriptionGroupConfig{}
	ofCluster := map[string]wire.SubscriptionGroupConfig{}
	var lacking []master
	for _, m := range masters {
		g, err := m.consumerGroup(name)
		if remoting.HasCode(err, wire.CodeGroupNotExist) {
			g, lacking = wire.NewSubscriptionGroup(name), append(lacking, m)
		} else if err != nil {
			return nil, err
		}
		stored[m] = g
		if other, known := ofCluster[m.cluster]; !known || compare.HasDefaults(other) {
			ofCluster[m.cluster] = g
		}
	}
	for _, m := range lacking {
		stored[m] = ofCluster[m.cluster]
	}
	return stored, nil
}

// requireGroup fails unless some broker group knows the consumer group.
func requireGroup(masters []master, name string) error {
	for _, m := range masters {
		if _, err := m.consumerGroup(name); !remoting.HasCode(err, wire.CodeGroupNotExist) {
			return err
		}
	}
	return fmt.Errorf("no consumer group %q: see lockstep admin group list, or create it", name)
}

// requireOffline fails while consumers run, because their next commit would undo a change.
func requireOffline(masters []master, name string) error {
	for _, m := range masters {
		_, err := m.call(wire.NewRequest(wire.ReqGetConsumerConnections, 0, wire.ConsumerGroupRequest{ConsumerGroup: name}, nil))
		if err == nil {
			return errors.New("consumers of group " + name + " are connected to " + m.group + " and would overwrite the change: stop them first")
		}
		if !remoting.HasCode(err, wire.CodeConsumerNotOnline) {
			return err
		}
	}
	return nil
}

type consumerGroupRow struct {
	Name       string `json:"consumerGroup"`
	Group      string `json:"brokerGroup"`
	Enabled    bool   `json:"enabled"`
	MaxRetries int32  `json:"maxRetries"`
	FIFO       bool   `json:"fifo"`
}

func newGroupList(s *scope) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the consumer groups", Args: cobra.NoArgs}
	c.RunE = s.run(func(cmd *cobra.Command, _ []string, masters []master) error {
		rows, text := []consumerGroupRow{}, newTable("CONSUMER GROUP", "BROKER GROUP", "ENABLED", "MAX RETRIES", "FIFO")
		for _, m := range masters {
			groups, err := m.consumerGroups()
			if err != nil {
				return err
			}
			for _, name := range slices.Sorted(maps.Keys(groups)) {
				g := groups[name]
				rows = append(rows, consumerGroupRow{name, m.group, g.ConsumeEnable, g.RetryMaxTimes, g.ConsumeMessageOrderly})
				text.row(name, m.group, strconv.FormatBool(g.ConsumeEnable), number(g.RetryMaxTimes), strconv.FormatBool(g.ConsumeMessageOrderly))
			}
		}
		return show(cmd, s.tool, rows, text)
	})
	return c
}

func newGroupCreate(s *scope) *cobra.Command {
	given := wire.NewSubscriptionGroup("")
	c := &cobra.Command{Use: "create GROUP", Aliases: []string{"update"}, Args: cobra.ExactArgs(1)}
	c.Short = "Create a consumer group, or update the settings that are given"
	c.RunE = s.change(func(cmd *cobra.Command, args []string, masters []master) error {
		if cmd.CalledAs() == "update" {
			if err := requireGroup(masters, args[0]); err != nil {
				return err
			}
		}
		stored, err := groupOnEach(masters, args[0])
		if err != nil {
			return err
		}
		return s.apply(cmd, masters, "saved", func(m master) error {
			g := stored[m]
			if cmd.Flags().Changed("enabled") {
				g.ConsumeEnable = given.ConsumeEnable
			}
			if cmd.Flags().Changed("max-retries") {
				g.RetryMaxTimes = given.RetryMaxTimes
			}
			if cmd.Flags().Changed("fifo") {
				g.ConsumeMessageOrderly = given.ConsumeMessageOrderly
			}
			_, err = m.call(wire.NewRequest(wire.ReqUpdateGroup, 0, nil, wire.MarshalBody(g)))
			return err
		})
	})
	c.Flags().BoolVar(&given.ConsumeEnable, "enabled", given.ConsumeEnable, "whether the group may pull; --enabled=false pauses it")
	c.Flags().BoolVar(&given.ConsumeMessageOrderly, "fifo", false, "pop and gRPC consumers get each queue in order, one holder at a time")
	c.Flags().Int32Var(&given.RetryMaxTimes, "max-retries", given.RetryMaxTimes, "`N` retries before a message goes to the dead-letter topic")
	return c
}

func newGroupDelete(s *scope) *cobra.Command {
	var k consent
	c := &cobra.Command{Use: "delete GROUP", Short: "Delete a consumer group, its offsets and its unused retry topic", Args: cobra.ExactArgs(1)}
	c.RunE = s.change(func(cmd *cobra.Command, args []string, masters []master) error {
		name := args[0]
		if err := requireOffline(masters, name); err != nil {
			return err
		}
		queues, err := storedProgress(masters, name, "")
		if err == nil && len(queues) == 0 { // mqadmin deleteSubGroup leaves offsets without a group
			err = s.requireGroupOrRetryTopic(masters, name)
		}
		if err != nil {
			return err
		}
		risk := fmt.Sprintf("group %s loses its pending retries, and its offsets in %d queues, which hold %d messages that it has not consumed",
			name, len(queues), totalLag(queues))
		if err := k.confirm(cmd, s.tool, "group delete", name, risk); err != nil {
			return err
		}
		request := wire.DeleteGroupRequest{GroupName: name, CleanOffset: true, CleanRetryTopic: true}
		err = s.apply(cmd, masters, "deleted", func(m master) error {
			_, err := m.call(wire.NewRequest(wire.ReqDeleteGroup, 0, request, nil))
			return err
		})
		if err == nil {
			s.finishRetryTopic(cmd, masters, name)
			mentionDeadLetters(cmd, masters, name)
		}
		return err
	})
	k.flags(c)
	return c
}
