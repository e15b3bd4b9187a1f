package workload

import (
	"fmt"

	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

const (
	assignmentTopic  = "DrillAssigned"
	assignmentGroup  = "drill-assigned"
	assignmentQueues = 3
)

// assignmentCase is a way to share three queues, and what the first and the second of two consumers must get.
type assignmentCase struct {
	mode            string
	shared          int32
	strategy, model string
	want            [2]string
}

var assignmentCases = []assignmentCase{
	{wire.RequestModePull, 0, "AVG", "CLUSTERING", [2]string{"PULL 0 PULL 1 ", "PULL 2 "}},
	{wire.RequestModePull, 0, "AVG_BY_CIRCLE", "CLUSTERING", [2]string{"PULL 0 PULL 2 ", "PULL 1 "}},
	{wire.RequestModePop, 0, "AVG", "CLUSTERING", [2]string{"POP -1 ", "POP -1 "}},
	{wire.RequestModePop, 1, "AVG", "CLUSTERING", [2]string{"POP -1 ", "POP -1 "}},
	{wire.RequestModePop, 0, "AVG", wire.ModelBroadcasting, [2]string{"PULL 0 PULL 1 PULL 2 ", "PULL 0 PULL 1 PULL 2 "}},
}

// Two consumers let the master share a topic's queues, as Java 5 does without clientRebalance.
var _ = register(withDialogue(Workload{Name: "assignment"}, func(c *Client) func(string) dialogue {
	second := newClient(c.Cluster, "assignment2")
	return func(master string) dialogue {
		x := setup.Pick(c.Rnd, assignmentCases...)
		both := [2]party{brokerParty(c, master), brokerParty(second, master)}
		p := both[0]
		mode := wire.RequestMode{ConsumerGroup: assignmentGroup, Topic: assignmentTopic, Mode: x.mode, PopShareQueueNum: x.shared}
		all := []exchange{
			p.does("a topic", topicUpdate(assignmentTopic, assignmentQueues)),
			p.does("a group", groupUpdate(wire.NewSubscriptionGroup(assignmentGroup))),
			p.does("the consumers' mode", request(wire.ReqSetMessageRequestMode, wire.MarshalBody(mode))),
		}
		for i, consumer := range both {
			all = append(all, consumer.does("a heartbeat", heartbeatOf(fmt.Sprint("consumer", i), assignmentGroup, assignmentTopic)))
		}
		for i, consumer := range both {
			all = append(all, consumer.gets(fmt.Sprintf("the queues of consumer %d with %+v", i, x), x.request(i), saying(x.want[i], spellAssignments)))
		}
		x.strategy, x.model, mode.Mode = "NEAREST", "CLUSTERING", "PUSH"
		return dialogue{[]string{master}, append(all, some(c, 1,
			p.isRefused("an unknown strategy", x.request(0), wire.CodeInvalidParameter),
			p.isRefused("an unknown mode", request(wire.ReqSetMessageRequestMode, wire.MarshalBody(mode)), wire.CodeInvalidParameter))...)}
	}
}))

func (x assignmentCase) request(consumer int) wire.Frame {
	return request(wire.ReqQueryAssignment, wire.MarshalBody(wire.AssignmentRequest{
		Topic: assignmentTopic, ConsumerGroup: assignmentGroup, ClientID: fmt.Sprint("consumer", consumer), StrategyName: x.strategy, MessageModel: x.model}))
}

func spellAssignments(all wire.Assignments) (text string) {
	for _, a := range all.Assignments {
		text += fmt.Sprintf("%s %d ", a.Mode, a.Queue.QueueID)
	}
	return text
}
