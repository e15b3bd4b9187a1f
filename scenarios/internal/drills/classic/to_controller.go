package classic

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, toController)

// Stages, stamps and marks of D2.
const (
	masterFirst   = "master-first"
	slavesFirst   = "slaves-first"
	secondStarted = "second broker started"
	slaveSaysWhy  = "the slave asks for the old master"
)

var toController = &harness.Drill{
	ID: "D2", Name: "classic-to-controller", Brief: "A classic group moves to controller mode",
	Economy: harness.Frugal,
	Story:   "A classic group with data stops and restarts in controller mode. If the old master starts first, it is elected at once. If the slaves start first and lack its tail, nobody is elected until the old master is there.",
	Needs: func(s *harness.Setup) string {
		return steps.Unless(s.Groups == 1 && s.Replicas >= 2 && s.Replicas <= 3, "one group of two or three replicas")
	},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Replicas, s.Controllers, s.Rate, s.Unclean = 1, harness.Pick(rnd, 2, 3), 1, 20, rnd.Chance(1, 2)
	},
	Broker: func(r *harness.Run, _ sim.Life, o *broker.Options) {
		if steps.Planned(r, slavesFirst) { // RocketMQ's files rarely state the group's size
			o.TotalReplicas = max(r.Setup.Min, r.Setup.Count)
		}
	},
	Begin: func(r *harness.Run) {
		r.SetMode(broker.ModeClassic)
		r.SetClassicRole(harness.BrokerNode(0, 0), false)
		r.SetClassicRole(oldMaster(r), true)
		r.Stage(masterFirst, func(*sim.Fault) { migrate(r, r.Resolve("@master/a"), r.Resolve("@slaves/a")) })
		r.Stage(slavesFirst, func(*sim.Fault) { migrate(r, r.Resolve("@slaves/a"), r.Resolve("@master/a")) })
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage(harness.Pick(c.Rnd, masterFirst, slavesFirst), c.Between(0, time.Second), 0, 0)}
	},
	Chaos: int64(28 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{Name: "the old master is elected", Text: "it wins the first election, and needs no other broker for that", Check: func(r *harness.Run) string {
			e, ok := r.Judge.First(event.Elected, nil)
			return steps.Unless(ok && e.Broker == r.IDOf(oldMaster(r)) && (steps.Planned(r, slavesFirst) || e.At < r.Stamp(secondStarted)),
				fmt.Sprintf("broker %d was elected at %s", e.Broker, harness.Instant(e.At)))
		}},
		{Name: "the wrong order is refused", Text: "a slave that starts first is not ready and says to start the old master, also with unclean election on", Check: func(r *harness.Run) string {
			if !steps.Planned(r, slavesFirst) {
				return harness.Moot
			}
			return steps.Unless(r.Judge.Marks[slaveSaysWhy] > 0, "no condition says so")
		}},
		{Name: "every slave joins with its data", Text: "the SyncStateSet grows to all replicas without a rebuild", Check: func(r *harness.Run) string {
			_, set := r.Truth.Newest(harness.GroupName(0))
			return steps.Unless(len(set) == r.Setup.Replicas && r.Judge.Count(event.RebuildNeeded, nil) == 0, "the set is "+set.String())
		}},
		{Name: harness.NoLoss, Text: "the old master's tail survives", Check: func(r *harness.Run) string {
			return steps.Unless(r.Judge.Ledger.Counts.Lost == 0, "acknowledged messages are lost")
		}},
		neverTruncates,
	},
}

// oldMaster is chosen so that brokers start in the order of their names. The controllers
// then assign the ids under which the ledger knows them.
func oldMaster(r *harness.Run) string {
	if steps.Planned(r, slavesFirst) {
		return harness.BrokerNode(0, r.Setup.Replicas-1)
	}
	return harness.BrokerNode(0, 0)
}

// migrate stops the brokers under load, and starts them in the same order in controller mode.
func migrate(r *harness.Run, first, second []string) {
	r.Strike(sim.Stop, 0, first...)
	r.After(2*time.Second, func() { r.Strike(sim.Stop, 0, second...) })
	r.After(4*time.Second, func() {
		r.Operator("configures controller mode")
		r.SetMode(broker.ModeController)
		startInTurn(r, first)
	})
	r.After(18*time.Second, func() {
		asks := func(c node.Condition) bool {
			return c.Ready && !c.OK && strings.Contains(c.Detail, "start the old master")
		}
		if b := r.BrokerAt(first[0]); b != nil && slices.ContainsFunc(b.Conditions(), asks) {
			r.Mark(slaveSaysWhy)
		}
		r.Note(secondStarted)
		startInTurn(r, second)
	})
}

func startInTurn(r *harness.Run, nodes []string) {
	for i, n := range nodes {
		r.After(time.Duration(i)*4*time.Second, func() { r.Strike(sim.Start, 0, n) })
	}
}
