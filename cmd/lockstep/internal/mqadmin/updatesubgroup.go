package mqadmin

import (
	"fmt"

	"github.com/spf13/cobra"

	"lockstep/cmd/lockstep/internal/remoting"
	"lockstep/node/wire"
)

func newUpdateSubGroup(client *remoting.Client) *cobra.Command {
	var to target
	var policy, attributes string
	g := wire.NewSubscriptionGroup("")
	g.ConsumeFromMinEnable, g.ConsumeBroadcastEnable = false, false // mqadmin's defaults are not the broker's
	c := &cobra.Command{Use: "updateSubGroup", Short: "Create a consumer group, or replace its settings"}
	c.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		client.WaitOnce()
		if g.Attributes, err = parseAttributes(attributes); err != nil {
			return err
		}
		if policy != "" {
			if err := wire.UnmarshalBody([]byte(policy), &g.GroupRetryPolicy); err != nil {
				return remoting.UsageError("-p is no retry policy in JSON: " + err.Error())
			}
		}
		return updateSubGroup(cmd, client, to, g)
	}
	to.flags(c)
	f := c.Flags()
	f.StringVarP(&g.GroupName, "groupName", "g", "", "the consumer group's `NAME`")
	f.VarP((*boolean)(&g.ConsumeEnable), "consumeEnable", "s", "whether the group may consume")
	f.VarP((*boolean)(&g.ConsumeFromMinEnable), "consumeFromMinEnable", "m", "whether it may start at the first message")
	f.VarP((*boolean)(&g.ConsumeBroadcastEnable), "consumeBroadcastEnable", "d", "whether it may consume by broadcast")
	f.VarP((*boolean)(&g.ConsumeMessageOrderly), "consumeMessageOrderly", "o", "whether pop and gRPC consumers get each queue in order")
	f.VarP((*boolean)(&g.NotifyConsumerIDsChangedEnable), "notifyConsumerIdsChanged", "a", "whether consumers hear when one joins or leaves")
	f.Int32VarP(&g.RetryQueueNums, "retryQueueNums", "q", g.RetryQueueNums, "`N` queues in the retry topic")
	f.Int32VarP(&g.RetryMaxTimes, "retryMaxTimes", "r", g.RetryMaxTimes, "`N` retries before the dead-letter topic")
	f.Int64VarP(&g.BrokerID, "brokerId", "i", g.BrokerID, "the `ID` of the broker to consume from")
	f.Int64VarP(&g.WhichBrokerWhenConsumeSlowly, "whichBrokerWhenConsumeSlowly", "w", g.WhichBrokerWhenConsumeSlowly,
		"the `ID` of the broker for consumers that lag")
	f.StringVarP(&policy, "groupRetryPolicy", "p", "", "the retry policy as `JSON`")
	f.StringVar(&attributes, "attributes", "", "`CHANGES` of attributes: +KEY=VALUE,-KEY")
	c.MarkFlagsOneRequired("groupName")
	return c
}

// updateSubGroup prints nothing until all has been done, like updateTopic.
func updateSubGroup(cmd *cobra.Command, client *remoting.Client, to target, g wire.SubscriptionGroupConfig) error {
	masters, err := to.masters(cmd, client)
	if err != nil {
		return err
	}
	var out report
	for _, m := range masters {
		if _, err := call(client, m.addr, wire.NewRequest(wire.ReqUpdateGroup, 0, nil, wire.MarshalBody(g))); err != nil {
			return err
		}
		out.line("create subscription group to %s success.", m.addr)
	}
	out.line("SubscriptionGroupConfig{groupName=%s, consumeEnable=%s, consumeFromMinEnable=%s, "+
		"consumeBroadcastEnable=%s, consumeMessageOrderly=%s, retryQueueNums=%s, retryMaxTimes=%s}",
		g.GroupName, fmt.Sprint(g.ConsumeEnable), fmt.Sprint(g.ConsumeFromMinEnable),
		fmt.Sprint(g.ConsumeBroadcastEnable), fmt.Sprint(g.ConsumeMessageOrderly), number(g.RetryQueueNums), number(g.RetryMaxTimes))
	return out.print(cmd)
}
