package failover

import (
	"bytes"
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, looksDead("P-looks-dead", "looks-dead", "A firewall makes the master look dead", true,
	"A firewall resets and refuses the master's connections to controllers and slaves, while clients still reach it. A successor is elected at once. "+
		"The old master keeps its lease, but completes no send and grants no lock."))

var _ = harness.Register(theme, looksDead("P-looks-dead-count", "looks-dead-count", "A master that counts its copies looks dead", false,
	"The master only looks dead, and acknowledges by a count of replicas. It does not need its successor for that, so the election waits for its lease."))

const (
	markOwner = "the owner locks"
	markRival = "the rival got a lock"
	markStale = "a replaced master renewed a lock"
)

// looksDead is a drill in which the master's peers are refused as if its process had exited, while it keeps running.
func looksDead(id, name, brief string, allInSync bool, story string) *harness.Drill {
	return &harness.Drill{
		ID: id, Name: name, Brief: brief, Story: story, Needs: needsSpare,
		Economy: harness.Frugal,
		Pin: func(rnd *prng.Source, s *harness.Setup) {
			defaultTrio(rnd, s)
			s.All, s.Count, s.Min = allInSync, harness.Pick(rnd, 1, 2), harness.Pick(rnd, 1, 2)
		},
		Begin: func(r *harness.Run) {
			r.Post = r.AddPostman()
			r.Stage(name, func(f *sim.Fault) {
				master := r.One("@master/a")
				askLock(r, master, "owner", 0, markOwner)
				r.After(time.Second, func() { rejectMaster(r, master, time.Duration(f.For)) })
			})
		},
		Faults: func(c *harness.Cast) []*sim.Fault {
			return []*sim.Fault{harness.Stage(name, c.Between(2*time.Second, 4*time.Second), c.Setup.Replaced(), 0)}
		},
		Chaos: int64(22 * time.Second),
		Least: checker.Activity{Before: 10, After: 10, Marks: []string{markOwner}},
		Assertions: []harness.Assertion{
			{
				Name:  "early only under all-in-sync",
				Text:  "the successor is writable during the old lease exactly when the old master needs it to acknowledge",
				Check: overlapsByPolicy,
			},
			{
				Name: "no second lock owner",
				Text: "during an overlap the old master grants and renews no lock, and the successor honours the old ones",
				Check: func(r *harness.Run) string {
					for _, mark := range []string{markRival, markStale} {
						if r.Judge.Marks[mark] > 0 {
							return mark
						}
					}
					return ""
				},
			},
		},
	}
}

// rejectMaster makes the master look dead to its cluster, and lets a rival ask for locks.
func rejectMaster(r *harness.Run, master string, lasts time.Duration) {
	slaves := steps.Others(r.Resolve("@brokers/a"), master)
	peers := append(r.Resolve("@controllers"), slaves...)
	r.Sever(sim.Refuse, lasts, []string{master}, peers)
	r.Sever(sim.Reset, 0, []string{master}, peers)
	if !r.Setup.All {
		return
	}
	steps.EverySecond(r, time.Second, 6*time.Second, func() {
		askLock(r, master, "rival", 1, markRival)
		successor := r.Resolve("@master/a")
		replaced := len(successor) == 1 && successor[0] != master
		if replaced && r.Setup.Lease != broker.LeaseOff {
			askLock(r, master, "owner", 0, markStale)
		}
		for _, slave := range slaves {
			askLock(r, slave, "rival", 0, markRival)
		}
	})
}

// askLock asks a broker for a queue lock, and sets the mark if it is granted.
func askLock(r *harness.Run, node, client string, queue int32, mark string) {
	queues := []wire.MessageQueue{{Topic: harness.Topic, QueueID: queue}}
	body := wire.MarshalBody(wire.LockBatchRequest{ConsumerGroup: "orderly", ClientID: client, Queues: queues})
	r.Post.Post(harness.Addr(node, harness.BrokerPort), wire.NewRequest(wire.ReqLockBatch, 0, nil, body), func(f *wire.Frame) {
		if bytes.Contains(f.Body, []byte(harness.Topic)) {
			r.Mark(mark)
		}
	})
}

// overlapsByPolicy demands that the successor is writable before the old lease ends exactly if the setup elects early.
func overlapsByPolicy(r *harness.Run) string {
	if r.Setup.Lease == broker.LeaseOff {
		return harness.Moot
	}
	old := steps.EpochAtFault(r)
	expired, fenced := r.Judge.First(event.LeaseExpired, func(e event.Event) bool { return steps.GroupIs(e, 0) && e.Epoch == old })
	next, replaced := r.Judge.First(event.Writable, func(e event.Event) bool { return steps.GroupIs(e, 0) && e.Epoch > old })
	switch {
	case !fenced:
		return "the old master's lease never ended"
	case !replaced:
		return "no successor became writable"
	case (next.At < expired.At) != r.Setup.ElectsEarly():
		return fmt.Sprintf("the successor was writable at %s, the old lease ended at %s", harness.Instant(next.At), harness.Instant(expired.At))
	}
	return ""
}
