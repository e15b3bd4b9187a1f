package workload

import (
	"time"

	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// Three ordered consumers compete for two queues. Locks are short, so that some expire.
var _ = register(Workload{Name: "locks",
	SetUp: func(rnd *prng.Source, s *setup.Setup) bool {
		s.SetKey("rebalanceLockMaxLiveTime", setup.Pick(rnd, "2000", "8000", "60000"))
		return true
	},
	Start: func(c *Client) {
		c.Every(300*time.Millisecond, func() {
			body := wire.LockBatchRequest{ConsumerGroup: "drill-ordered", ClientID: setup.Pick(c.Rnd, "first", "second", "third")}
			for _, queue := range setup.Pick(c.Rnd, []int32{0}, []int32{1}, []int32{0, 1}) {
				body.Queues = append(body.Queues, wire.MessageQueue{BrokerName: setup.GroupName(0), Topic: setup.Topic, QueueID: queue})
			}
			addr := c.Broker()
			code := setup.Pick[int32](c.Rnd, wire.ReqLockBatch, wire.ReqLockBatch, wire.ReqLockBatch, wire.ReqUnlockBatch)
			c.Ask(addr, request(code, wire.MarshalBody(body)), nil)
		})
	},
})
