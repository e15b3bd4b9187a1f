package replication

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, learner)

// Stamps of B6.
const (
	learnerRemote = "the learner is remote"
	learnerAlone  = "only the learner is up"
)

// leastDistance is the shortest one-way delay to the remote learner.
const leastDistance = 100 * time.Millisecond

var learner = &harness.Drill{
	ID: "B6", Name: "learner", Brief: "A distant learner copies, and never leads",
	Economy: harness.EarlyFaults | harness.ShortPhases,
	Story:   "A learner is 100 to 300 ms away, then stops answering, and then is the only broker left while unclean election is on. It copies the whole log, delays no acknowledgement, never enters the SyncStateSet and is never elected.",
	Modes:   []broker.Mode{broker.ModeController, broker.ModeClassic},
	Needs: func(s *harness.Setup) string {
		if s.Replicas <= max(s.Min, s.Count) {
			return "one replica more than a write needs: the last one is the learner"
		}
		return ""
	},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.QuickFailover(rnd, s)
		s.Mode = harness.Pick(rnd, broker.ModeController, broker.ModeController, broker.ModeController, broker.ModeClassic)
		s.Controllers, s.Rate, s.Unclean, s.LeaseDuration = 1, 20, true, 7*time.Second
	},
	Broker: func(r *harness.Run, l sim.Life, o *broker.Options) {
		o.TotalReplicas, o.AsyncLearner = r.Setup.Replicas-1, l.Node == learnerNode(r)
	},
	Begin: func(r *harness.Run) {
		r.Stage("remote-learner", func(f *sim.Fault) {
			remote := r.Aim(learnerNode(r))
			voters := steps.Others(r.Resolve("@brokers/a"), remote)
			r.Note(learnerRemote)
			r.Inject(&sim.Fault{Kind: sim.Delay, Shape: sim.Split, Sides: [][]string{{remote}, voters}, For: int64(25 * time.Second), Arg: f.Arg})
			r.After(5*time.Second, func() { r.Strike(sim.Pause, 2*time.Second, remote) })
			r.After(9*time.Second, func() {
				r.Note(learnerAlone)
				r.Mark(learnerAlone)
				r.Strike(sim.CrashExit, time.Duration(f.For), voters...)
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("remote-learner", c.Between(0, time.Second), c.Outage(16*time.Second, 17*time.Second), int64(c.Drawn(leastDistance, 3*leastDistance)))}
	},
	HealsAll: true,
	Chaos:    int64(30 * time.Second),
	Least:    checker.Activity{Before: 20, After: 20, Marks: []string{learnerAlone}},
	Assertions: []harness.Assertion{
		{Name: "never delays an ack", Text: "every send succeeds in less than a round trip to the learner", Check: func(r *harness.Run) string {
			for _, op := range r.Load.Ops {
				during := op.Kind == checker.Send && op.Invoke > r.Stamp(learnerRemote) && op.Invoke < r.Stamp(learnerAlone)-int64(time.Second)
				if during && (op.Status != checker.Done || op.Return-op.Invoke >= r.Within(2*leastDistance)) {
					return fmt.Sprintf("%s ended %v after %v", op.Key, op.Status, time.Duration(op.Return-op.Invoke))
				}
			}
			return ""
		}},
		withoutLearner("never enters the set", "no master proposes or adopts a set with the learner", event.AlterProposed, event.SetAdopted),
		withoutLearner("never elected", "the group stays without a master while only the learner is up", event.Elected),
		{Name: "copies everything", Text: "at the end the learner's log is as long as the master's", Check: func(r *harness.Run) string {
			m, l := r.BrokerAt(r.One("@master/a")), r.BrokerAt(learnerNode(r))
			if m == nil || l == nil || l.Status().Durable != m.Status().End {
				return "it is behind"
			}
			return ""
		}},
		steps.NoLoss,
	},
}

func learnerNode(r *harness.Run) string { return harness.BrokerNode(0, r.Setup.Replicas-1) }

// withoutLearner asserts that no event of the kinds has the learner in its set.
func withoutLearner(name, text string, kinds ...event.Kind) harness.Assertion {
	return harness.Assertion{Name: name, Text: text, Check: func(r *harness.Run) string {
		for _, e := range r.Judge.Events {
			if slices.Contains(kinds, e.Kind) && steps.GroupIs(e, 0) && e.Set.Has(r.IDOf(learnerNode(r))) {
				return fmt.Sprintf("%v with set %v at %s", e.Kind, e.Set, harness.Instant(e.At))
			}
		}
		return ""
	}}
}
