package workload

import (
	"slices"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

const lockGroup = "drill-ordered"

var lockClients = []string{"first", "second", "third"}

// Three ordered consumers compete for two queues. Locks are short, so that some expire.
var _ = register(Workload{Name: "locks", Probe: probeLocks,
	SetUp: func(rnd *prng.Source, s *setup.Setup) bool {
		s.SetKey("rebalanceLockMaxLiveTime", setup.Pick(rnd, "2000", "8000", "60000"))
		return true
	},
	Start: func(c *Client) {
		c.Every(300*time.Millisecond, func() {
			body := wire.LockBatchRequest{ConsumerGroup: lockGroup, ClientID: setup.Pick(c.Rnd, lockClients...)}
			for _, queue := range setup.Pick(c.Rnd, []int32{0}, []int32{1}, []int32{0, 1}) {
				body.Queues = append(body.Queues, wire.MessageQueue{BrokerName: setup.GroupName(0), Topic: setup.Topic, QueueID: queue})
			}
			addr := c.Broker()
			code := setup.Pick[int32](c.Rnd, wire.ReqLockBatch, wire.ReqLockBatch, wire.ReqLockBatch, wire.ReqUnlockBatch)
			c.Ask(addr, request(code, wire.MarshalBody(body)), nil)
		})
	},
})

// probeLocks frees both queues, because maxQueueLocks may be 1, and then passes one from client to client.
func probeLocks(p *probe) {
	// A new master that doubts its locks grants none for that long.
	longLived := p.Setup.View().MasterWith("rebalanceLockMaxLiveTime", func(o *broker.Options) bool { return o.RebalanceLockMaxLiveTime > setup.LongestWait })
	if p.Setup.LeavesOut("the check that a free queue is granted", longLived) {
		return
	}
	queues := []wire.MessageQueue{{BrokerName: setup.GroupName(0), Topic: setup.Topic}, {BrokerName: setup.GroupName(0), Topic: setup.Topic, QueueID: 1}}
	ask := func(code int32, client string, queues []wire.MessageQueue) *wire.Frame {
		return p.succeed(request(code, wire.MarshalBody(wire.LockBatchRequest{ConsumerGroup: lockGroup, ClientID: client, Queues: queues})))
	}
	for _, client := range lockClients {
		ask(wire.ReqUnlockBatch, client, queues)
	}
	for _, client := range lockClients[:2] {
		var granted wire.LockBatchResponse
		err := wire.UnmarshalBody(ask(wire.ReqLockBatch, client, queues[:1]).Body, &granted)
		p.expect(err == nil && slices.Equal(granted.Locked, queues[:1]), "the %s client does not get a free queue", client)
		ask(wire.ReqUnlockBatch, client, queues)
	}
}
