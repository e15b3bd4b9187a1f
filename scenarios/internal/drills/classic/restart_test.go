package classic

import (
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

// Under load, a push consumer turns to a slave as the master goes, and returns long after the next one has begun to serve.
func TestARestartWithoutLossMovesNoConsumer(t *testing.T) {
	for name, restart := range map[string]func(r *harness.Run){
		"clean stop": func(r *harness.Run) { r.Strike(sim.Stop, time.Second, "a1") },
		"crash":      func(r *harness.Run) { r.Strike(sim.CrashExit, time.Second, "a1") },
		"planned swap": func(r *harness.Run) {
			r.SetClassicRole("a1", false)
			r.Strike(sim.Stop, 3*time.Second, "a1")
			r.After(time.Second, func() { steps.Promote(r, "a2") })
		},
	} {
		t.Run(name, func(t *testing.T) {
			var position, newAtSlave, afterReturn int64
			pull := func(r *harness.Run, from string, count *int64) {
				h := wire.PullRequest{
					ConsumerGroup: slaveGroup, Topic: harness.Topic, QueueOffset: position, CommitOffset: position, MaxMsgNums: 32,
					SysFlag: wire.PullSubscription | wire.PullCommitOffset, Subscription: "*",
				}
				r.Post.Post(harness.Addr(r.One(from), harness.BrokerPort), wire.NewRequest(wire.ReqPull, 0, h, nil), func(f *wire.Frame) {
					if answer, err := f.PullResponse(); err == nil && f.Head.Code == wire.CodeSuccess {
						*count += answer.NextBeginOffset - position
						position = answer.NextBeginOffset
					}
				})
			}
			r := execute(t, broker.ModeClassic, harness.Drill{
				Chaos:  int64(20 * time.Second),
				Broker: func(_ *harness.Run, _ sim.Life, o *broker.Options) { o.SlaveReadEnable = true },
				Begin: func(r *harness.Run) {
					r.Post = r.AddPostman()
					r.After(15*time.Second, func() { restart(r) })
					for at := 10 * time.Second; at < 38*time.Second; at += time.Second {
						r.After(at, func() {
							switch {
							case at < 15*time.Second:
								pull(r, "a1", new(int64))
							case at < 17*time.Second:
								pull(r, "a3", new(int64))
							case at < 35*time.Second:
								pull(r, "a3", &newAtSlave)
							default:
								pull(r, "@master/a", &afterReturn)
							}
						})
					}
				},
			})
			if moves := r.Judge.Count(event.ConsumerMoved, nil); moves > 0 || newAtSlave == 0 || afterReturn == 0 {
				t.Errorf("%d moves; %d new messages were read at the slave, and %d at the master", moves, newAtSlave, afterReturn)
			}
		})
	}
}
