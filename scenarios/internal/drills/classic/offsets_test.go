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

// Three groups have committed at a slave. While that is stopped, one is deleted, and one is reset to its offset in the log.
func TestASavedCommitYieldsToAnOperator(t *testing.T) {
	r := execute(t, broker.ModeClassic, harness.Drill{
		Broker: func(_ *harness.Run, _ sim.Life, o *broker.Options) { o.SlaveReadEnable = true },
		Begin: func(r *harness.Run) {
			post := r.AddPostman()
			ask := func(after time.Duration, at string, f wire.Frame) {
				r.After(after, func() { post.Post(harness.Addr(at, harness.BrokerPort), f, nil) })
			}
			ask(9*time.Second, "a1", wire.NewRequest(wire.ReqUpdateGroup, 0, nil, wire.MarshalBody(wire.NewSubscriptionGroup("deleted"))))
			start := wire.UpdateOffsetRequest{ConsumerGroup: "reset", Topic: harness.Topic}
			ask(9*time.Second, "a1", wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, start, nil))
			r.After(10*time.Second, func() { r.Strike(sim.Stop, 3*time.Second, "a1") })
			for _, group := range []string{"deleted", "kept", "reset"} {
				h := wire.UpdateOffsetRequest{ConsumerGroup: group, Topic: harness.Topic, CommitOffset: 9}
				ask(11*time.Second, "a2", wire.NewRequest(wire.ReqUpdateConsumerOffset, 0, h, nil))
			}
			r.After(12*time.Second, func() { r.Strike(sim.Stop, 12*time.Second, "a2") })
			ask(21*time.Second, "a1", wire.NewRequest(wire.ReqDeleteGroup, 0, wire.DeleteGroupRequest{GroupName: "deleted"}, nil))
			ask(21*time.Second, "a1", wire.NewRequest(wire.ReqResetOffset, 0, wire.ResetOffsetRequest{Group: "reset", Topic: harness.Topic}, nil))
			follow := wire.PullRequest{ConsumerGroup: "reset", Topic: harness.Topic, SysFlag: wire.PullSubscription, Subscription: "*"}
			ask(22*time.Second, "a1", wire.NewRequest(wire.ReqPull, 0, follow, nil))
		},
	})
	for group, want := range map[string]bool{"deleted": false, "kept": true, "reset": false} {
		if offset, _, _ := r.BrokerAt("a1").ConsumerOffset(group, harness.Topic, 0); (offset == 9) != want {
			t.Errorf("%s: the master has offset %d", group, offset)
		}
	}
}
