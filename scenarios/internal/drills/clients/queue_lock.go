package clients

import (
	"bytes"
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, lockFailover)

var lockFailover = &harness.Drill{
	ID: "M-queue-lock", Name: "queue-lock", Brief: "A queue lock survives a failover",
	Economy: harness.Frugal,
	Story:   "An orderly consumer locks a queue and the master dies. A rival asks the new master first and is refused; the owner renews its lock there.",
	Pin:     steps.QuickFailover,
	Begin: func(r *harness.Run) {
		r.Post = r.AddPostman()
		lock := func(client, mark string) func() {
			body := wire.MarshalBody(wire.LockBatchRequest{ConsumerGroup: "orderly", ClientID: client, Queues: []wire.MessageQueue{{Topic: harness.Topic}}})
			return func() {
				steps.AskBrokers(r, wire.NewRequest(wire.ReqLockBatch, 0, nil, body), func(_ string, f *wire.Frame) {
					if bytes.Contains(f.Body, []byte(harness.Topic)) {
						r.Mark(mark)
					}
				})
			}
		}
		r.Stage("queue-lock", func(f *sim.Fault) {
			steps.EverySecond(r, 0, 4*time.Second, lock("owner", "the owner locks"))
			r.After(5*time.Second, func() { r.Strike(sim.CrashExit, time.Duration(f.For), r.One("@master/a")) })
			steps.EverySecond(r, 5*time.Second, 33*time.Second, lock("rival", "the rival got the queue"))
			steps.EverySecond(r, 30*time.Second, 35*time.Second, lock("owner", "the owner renews"))
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("queue-lock", c.Between(2*time.Second, 4*time.Second), c.Drawn(20*time.Second, 30*time.Second), 0)}
	},
	Chaos: int64(42 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"the owner locks", "the owner renews"}},
	Assertions: []harness.Assertion{
		neverMarked("one owner", "nobody else gets the queue in the 30 s in which its owner trusts the lock", "the rival got the queue"),
		steps.NoLoss,
	},
}

// neverMarked is the clause that a run does not reach a mark.
func neverMarked(name, text, mark string) harness.Assertion {
	return harness.Assertion{Name: name, Text: text, Check: func(r *harness.Run) string {
		if n := r.Judge.Marks[mark]; n > 0 {
			return fmt.Sprintf("%s (%d times)", mark, n)
		}
		return ""
	}}
}
