package controllers

import (
	"bytes"
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	wipedLeader        harness.Variant = "wiped-leader"
	wipedFollower      harness.Variant = "wiped-follower"
	rolledBackLeader   harness.Variant = "rolled-back-leader"
	rolledBackFollower harness.Variant = "rolled-back-follower"

	voteNeeded = "the quorum needs the healed controller"
	// pebbleStep is the time that a failover or the healing of a controller is given.
	pebbleStep = 15 * time.Second
)

var _ = harness.Register(theme, pebbleLoss)

var pebbleLoss = &harness.Drill{
	ID: "P-pebble-loss", Name: "pebble-loss", Brief: "A controller's Pebble store is wiped or old",
	Economy: harness.Frugal,
	Story: "A controller's Pebble store is wiped, or rolled back to before a failover. " +
		"It heals from the others, and the next failover needs its vote (R8). Two variants play P-lost-entries on Pebble.",
	Variants: []harness.Variant{wipedLeader, wipedFollower, rolledBackLeader, rolledBackFollower, blindQuorum, allRestored},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		lostEntries.Pin(rnd, s)
		s.Pebble = true
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(s.Pebble && s.Controllers == 3, "three controllers with pebble=true")
	},
	Begin: func(r *harness.Run) {
		r.Stage("lose-store", func(f *sim.Fault) {
			if r.Setup.Is(blindQuorum, allRestored) {
				dropASlave(r)
			} else {
				loseOneStore(r, time.Duration(f.For))
			}
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		down := c.Drawn(100*time.Millisecond, 3*time.Second)
		return []*sim.Fault{harness.Stage("lose-store", c.Between(2*time.Second, 4*time.Second), down, 0)}
	},
	Chaos: lostEntries.Chaos,
	Least: checker.Activity{Before: 10, After: 10},
	Assertions: []harness.Assertion{
		{
			Name: "the store is empty or older", Check: storesLostEntries,
			Text: "the next start finds a new, empty store after a wipe, and the same store without applied entries after a rollback",
		},
		// A leader that is elected after the rollback has seen no acknowledgement of the lost entries, and may just send them again.
		onlyIn(harness.Assertion{
			Name: "it rejoins with a new store", Check: storeSetAside,
			Text: "a follower sets its store aside when the leader shows that it has lost acknowledged entries",
		}, rolledBackFollower),
		onlyIn(harness.Assertion{
			Name: "it carries a failover", Check: electedWithItsVote,
			Text: "a master is elected while one of the other two controllers is down",
		}, wipedLeader, wipedFollower, rolledBackLeader, rolledBackFollower),
		{
			Name: "the controllers agree", Check: controllersAgree,
			Text: "in the end every controller that is left votes, and all have the same state",
		},
		onlyIn(staleSlaveFollows, blindQuorum, allRestored),
		steps.NoLoss,
	},
}

// onlyIn makes an assertion moot in all other variants.
func onlyIn(a harness.Assertion, variants ...harness.Variant) harness.Assertion {
	check := a.Check
	a.Check = func(r *harness.Run) string {
		if !r.Setup.Is(variants...) {
			return harness.Moot
		}
		return check(r)
	}
	return a
}

// loseOneStore takes a controller's store between two failovers. The first one makes the entries that it loses.
func loseOneStore(r *harness.Run, down time.Duration) {
	copies := copyStores(r, r.Resolve("@controllers"))
	r.Strike(sim.CrashExit, time.Second, r.One("@master/a"))
	r.After(pebbleStep, func() {
		victim := r.One("@follower/0")
		if r.Setup.Is(wipedLeader, rolledBackLeader) {
			victim = r.One("@leader")
		}
		if r.Setup.Is(wipedLeader, wipedFollower) {
			noteStoreLoss(r, victim)
			r.Strike(sim.WipeDisk, down, victim)
		} else {
			copies.restore(r, down, victim)
		}
		r.After(pebbleStep, func() {
			r.Note(voteNeeded)
			other := steps.Others(r.Resolve("@followers"), victim)[0]
			r.Strike(sim.CrashExit, pebbleStep, other, r.One("@master/a"))
		})
	})
}

func storesLostEntries(r *harness.Run) string {
	losses := *harness.State[storeLosses](r)
	for _, loss := range losses {
		starts := harness.PebbleStarts(r, loss.node)
		if loss.starts == 0 || len(starts) == loss.starts {
			return loss.node + " has not opened Pebble both before and after the fault"
		}
		before, after := starts[loss.starts-1], starts[loss.starts]
		lost := after.Store == before.Store && after.LastIndex > 0 && after.LastIndex < loss.applied
		if r.Setup.Is(wipedLeader, wipedFollower) {
			lost = after.Store != before.Store && after.LastIndex == 0
		}
		if !lost {
			return fmt.Sprintf("%s had applied entry %d in store %s, and starts with entry %d in store %s",
				loss.node, loss.applied, before.Store, after.LastIndex, after.Store)
		}
	}
	return steps.Unless(len(losses) > 0, "no store was taken")
}

func storeSetAside(r *harness.Run) string {
	for _, loss := range *harness.State[storeLosses](r) {
		for _, start := range harness.PebbleStarts(r, loss.node)[loss.starts:] {
			if start.SetAside {
				return ""
			}
		}
	}
	return "no store was set aside"
}

func electedWithItsVote(r *harness.Run) string {
	from := r.Stamp(voteNeeded)
	e, elected := steps.ElectionAfter(r, from)
	inTime := from > 0 && elected && e.At < from+int64(pebbleStep)
	return steps.Unless(inTime, "nobody was elected while the other controller was down")
}

func controllersAgree(r *harness.Run) string {
	nodes := steps.Others(r.Resolve("@controllers"), r.Gone...)
	var first []byte
	for _, n := range nodes {
		c, up := r.World.Machine(n).(*controller.Controller)
		if !up || !c.Votes() {
			return n + " does not vote"
		}
		state, applied := c.State()
		if first == nil {
			first = state.Encode()
		}
		if !bytes.Equal(state.Encode(), first) {
			return fmt.Sprintf("%s, at entry %d, has another state than %s", n, applied, nodes[0])
		}
	}
	return ""
}
