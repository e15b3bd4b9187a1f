package fencing

import (
	"cmp"
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, replicaLease)

const (
	controllersDown harness.Variant = "controllers-down"
	cutFromAll      harness.Variant = "master-cut-from-all"
	cleanWinner     harness.Variant = "clean-winner"
	hiddenSet       harness.Variant = "set-cut-from-controllers"
	fencedMember    harness.Variant = "fenced-member"
	forcedElection  harness.Variant = "forced"
	recordLost      harness.Variant = "record-lost"
)

// lockOwners are the times at which each client was last granted the one queue.
type lockOwners struct {
	last     map[string]int64
	conflict string
}

var replicaLease = steps.Scripted(45*time.Second, prolongLease, harness.Drill{
	ID: "C9", Name: "replica-lease", Brief: "Slaves prolong the lease without controllers", Modes: []broker.Mode{broker.ModeController},
	Economy:  harness.Frugal,
	Story:    "Under writeLease=replicas the whole SyncStateSet prolongs its master's lease. Writes outlast the controllers, a master that is cut from everybody stops, and one queue lock has one owner through every kind of election.",
	Variants: []harness.Variant{controllersDown, hiddenSet, cleanWinner, cutFromAll, fencedMember, forcedElection, recordLost},
	Pin: func(_ *prng.Source, s *harness.Setup) {
		s.All, s.Min, s.Lease, s.Unclean = true, 2, broker.LeaseReplicas, s.Is(hiddenSet, fencedMember)
		steps.Durable(s)
		steps.ShortTimers(s)
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(s.Lease == broker.LeaseReplicas && s.Replicas == 3 && s.Min == 2, "writeLease=replicas, three replicas and a floor of 2")
	},
	Assertions: []harness.Assertion{
		steps.Assert("writes go on", "the master acknowledges long after its last grant", func(r *harness.Run) string {
			return steps.Unless(steps.AcksIn(r, 35*time.Second, 44*time.Second) > 0, "it stopped")
		}, controllersDown, hiddenSet, forcedElection),
		steps.Assert("no election without a fence", "an outsider is not elected while the master and its set may go on", steps.Never(event.Elected), hiddenSet, forcedElection),
		steps.Assert("the old lease ends", "it ends within its length once a member stops confirming, and before an unclean election", oldLeaseEnds, cutFromAll, cleanWinner, fencedMember, recordLost),
		steps.Assert("one lock owner", "once a rival has the queue, the old master renews it no more", func(r *harness.Run) string {
			owners := harness.State[lockOwners](r)
			return cmp.Or(owners.conflict, steps.Unless(owners.last["owner"] > 0, "the owner never held the lock"))
		}),
	},
})

func oldLeaseEnds(r *harness.Run) string {
	expired, elected := steps.During(r, event.LeaseExpired), steps.During(r, event.Elected)
	switch {
	case len(elected) == 0 || len(expired) == 0:
		return fmt.Sprintf("%d elections, and %d leases ended", len(elected), len(expired))
	case r.Setup.Is(fencedMember, recordLost) && expired[0].At > elected[0].At:
		return "the lease outlasted the election"
	}
	return steps.Unless(expired[0].At < elected[0].At+r.Within(r.Setup.LeaseDuration), "it ended at "+harness.Instant(expired[0].At))
}

func prolongLease(r *harness.Run, lasts time.Duration) {
	contest(r, r.One("@master/a"), lasts)
	r.After(time.Second, func() { loseControllers(r, lasts-time.Second) })
}

func loseControllers(r *harness.Run, lasts time.Duration) {
	master, slaves, controllers := r.One("@master/a"), r.Resolve("@slaves/a"), r.Resolve("@controllers")
	const shrunk = 8 * time.Second // by then a slave that is cut off has left the set
	switch r.Setup.Variant {
	case controllersDown:
		r.Strike(sim.CrashExit, lasts, controllers...)
	case cutFromAll:
		r.Sever(sim.Cut, lasts, []string{master}, append(controllers, slaves...))
	case cleanWinner:
		r.Sever(sim.Cut, lasts, []string{master}, controllers)
	case recordLost:
		r.Load.Idle = true // no record would be left to judge an acknowledgement by
		r.After(time.Second, func() {
			r.Strike(sim.WipeDisk, time.Second, controllers...)
			r.Judge.ControllersWiped()
		})
		r.After(lasts/2, func() { r.Load.Idle = false })
	default: // slaves[1] leaves the set
		r.Sever(sim.Cut, lasts, []string{master}, slaves[1:])
		r.After(shrunk, func() { hideSet(r, lasts-shrunk, master, slaves[0], slaves[1]) })
	}
}

// hideSet leaves the controllers with no member of the set that they could elect.
func hideSet(r *harness.Run, lasts time.Duration, master, member, outsider string) {
	hidden := []string{master, member}
	if r.Setup.Is(fencedMember) { // it is heard, but its log is gone
		hidden = hidden[:1]
		r.Reinstall(member, time.Second)
	}
	r.Sever(sim.Cut, lasts, hidden, r.Resolve("@controllers"))
	if r.Setup.Is(forcedElection) {
		h := &wire.ReplicaAction{BrokerName: harness.GroupName(0), BrokerID: r.IDOf(outsider), Consent: wire.Consent{AcceptLoss: true, Reason: "drill"}}
		steps.EverySecond(r, 0, lasts-time.Second, func() {
			r.Post.Post(harness.Addr(r.One("@leader"), harness.ControllerPort), wire.NewRequest(wire.ReqForceElection, 0, h, nil), nil)
		})
	}
}

// contest lets an owner renew a lock at the first master, and a rival ask every other broker for it.
func contest(r *harness.Run, master string, lasts time.Duration) {
	owners := harness.State[lockOwners](r)
	owners.last = map[string]int64{}
	ask := func(node, client string) {
		body := wire.LockBatchRequest{ConsumerGroup: "orderly", ClientID: client, Queues: []wire.MessageQueue{{Topic: harness.Topic, BrokerName: harness.GroupName(0)}}}
		r.Post.Post(harness.Addr(node, harness.BrokerPort), wire.NewRequest(wire.ReqLockBatch, 0, nil, wire.MarshalBody(body)), func(f *wire.Frame) {
			var got wire.LockBatchResponse
			if f.Head.Code != wire.CodeSuccess || wire.UnmarshalBody(f.Body, &got) != nil || len(got.Locked) == 0 {
				return
			}
			owners.last[client] = r.World.Now()
			if rival := owners.last["rival"]; client == "owner" && rival > 0 {
				owners.conflict = fmt.Sprintf("%s renews the lock at %s, and the rival got it at %s", node, harness.Instant(r.World.Now()), harness.Instant(rival))
			}
		})
	}
	ask(master, "owner")
	steps.EverySecond(r, 9*time.Second, lasts-time.Second, func() {
		ask(master, "owner")
		for _, node := range steps.Others(r.Resolve("@brokers/a"), master) {
			ask(node, "rival")
		}
	})
}
