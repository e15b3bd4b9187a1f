package classic

import (
	"testing"
	"time"

	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// Each group is at offset 5 when the slave is cut off, and then commits on both sides.
func TestSlaveCommitsMerge(t *testing.T) {
	groups := []struct {
		name                    string
		atSlave, atMaster, want int64
	}{{"ahead", 9, 6, 9}, {"behind", 6, 8, 8}, {"reset", 9, 1, 1}, {"beyond-the-queue", 1000, 5, 5}}
	r := execute(t, broker.ModeClassic, harness.Drill{
		Broker: func(_ *harness.Run, _ sim.Life, o *broker.Options) { o.SlaveReadEnable = true },
		Begin: func(r *harness.Run) {
			post := r.AddPostman()
			commit := func(after time.Duration, at, group string, offset int64) {
				h := wire.UpdateOffsetRequest{ConsumerGroup: group, Topic: harness.Topic, CommitOffset: offset}
				r.After(after, func() {
					post.Post(harness.Addr(at, harness.BrokerPort), wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, h, nil), nil)
				})
			}
			r.After(15*time.Second, func() {
				r.Sever(sim.Refuse, 8*time.Second, []string{"a1"}, []string{"a2"})
				r.Sever(sim.Reset, 0, []string{"a1"}, []string{"a2"})
			})
			for _, g := range groups {
				commit(10*time.Second, "a1", g.name, 5)
				commit(17*time.Second, "a2", g.name, g.atSlave)
				commit(17*time.Second, "a1", g.name, g.atMaster)
			}
		},
	})
	for _, g := range groups {
		if got, _, _ := r.BrokerAt("a1").ConsumerOffset(g.name, harness.Topic, 0); got != g.want {
			t.Errorf("%s: the master has offset %d, want %d", g.name, got, g.want)
		}
	}
}
