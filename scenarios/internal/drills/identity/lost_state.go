package identity

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
)

const (
	oneStore     harness.Variant = "one-controller"
	twoStores    harness.Variant = "two-controllers"
	allStores    harness.Variant = "all-controllers"
	epochFiles   harness.Variant = "epoch-files"
	identityFile harness.Variant = "identity"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(33*time.Second, loseState, harness.Drill{
	ID: "C8", Name: "lost-state", Brief: "Controllers or a slave lose their state",
	Economy:  harness.Frugal,
	Story:    "One controller, two or all three lose their stores, or a slave loses its epoch files or its identity. One controller rejoins by itself, and two need an operator. Then the master dies, to show that the repaired cluster elects safely.",
	Variants: []harness.Variant{oneStore, twoStores, allStores, epochFiles, identityFile},
	Assertions: []harness.Assertion{
		steps.Assert("an amnesiac voter is refused", "without a majority of the others, each wiped controller stays out and names the remedy", func(r *harness.Run) string {
			said := harness.State[repair](r).said
			return steps.Unless(len(said) > 0 && !slices.ContainsFunc(said, func(s string) bool { return !strings.Contains(s, "controller recover") }), fmt.Sprintf("they say %q", said))
		}, twoStores),
		steps.Assert("the repaired cluster elects", "the master is replaced; a re-added controller's vote is needed for that", func(r *harness.Run) string { return steps.WritableIf(r, true) }),
		steps.Assert("epochs only rise", "every election has a higher epoch than all before it", func(r *harness.Run) string {
			last := steps.EpochAtFault(r)
			for _, e := range steps.During(r, event.Elected) {
				if e.Epoch <= last {
					return fmt.Sprintf("epoch %d follows epoch %d", e.Epoch, last)
				}
				last = e.Epoch
			}
			return ""
		}),
		steps.Assert("epochs are rebuilt from the log", "the slave's handshake proves its old log, so it copies only what is new (P9)", func(r *harness.Run) string {
			e, _ := steps.VictimEvent(r, event.Following, r.Stamp(steps.FaultBegan))
			return cmp.Or(steps.Unless(e.Off > 0, "it did not resume"), steps.Never(event.RebuildNeeded)(r))
		}, epochFiles),
		steps.Assert("no identity is taken twice", "every broker has the id that it had before", func(r *harness.Run) string {
			before, after := harness.State[repair](r).ids, brokerIDs(r)
			return steps.Unless(slices.Equal(before, after), fmt.Sprintf("ids %v became %v", before, after))
		}),
		steps.AllRejoin, steps.NoLoss,
	},
}), func(s *harness.Setup) {
	steps.Durable(s)
	s.Controllers, s.All, s.Min = 3, true, 2
}))

// repair is what C8's operator saw and did.
type repair struct {
	ids  []ha.BrokerID
	said []string // by the wiped controllers
}

func brokerIDs(r *harness.Run) (ids []ha.BrokerID) {
	for i := range r.Setup.Replicas {
		if b := r.BrokerAt(harness.BrokerNode(0, i)); b != nil {
			ids = append(ids, b.Status().Self.Broker)
		}
	}
	return ids
}

func loseState(r *harness.Run, lasts time.Duration) {
	steps.ProbeAvailability(r, lasts)
	harness.State[repair](r).ids = brokerIDs(r)
	controllers := r.Resolve("@controllers")
	first := steps.Choice(r, 3)
	controllers = slices.Concat(controllers[first:], controllers[:first])
	switch r.Setup.Variant {
	case oneStore:
		r.Strike(sim.WipeDisk, 300*time.Millisecond, controllers[0])
		r.After(14*time.Second, func() { r.Strike(sim.CrashExit, lasts-14*time.Second, controllers[1]) })
	case twoStores:
		wipeVoters(r, controllers[:2], func() {
			r.Operator("empties all controllers, since no quorum can re-add a voter")
			wipeAllControllers(r)
		})
	case allStores:
		wipeAllControllers(r)
	case epochFiles:
		loseSlaveFiles(r, storage.NameEpochFile, storage.NameHighestEpoch)
	case identityFile:
		loseSlaveFiles(r, storage.NameIdentity)
	}
	r.After(20*time.Second, func() { r.Strike(sim.CrashSilent, lasts-20*time.Second, r.One("@master/a")) })
}

func wipeVoters(r *harness.Run, voters []string, remedy func()) {
	r.Strike(sim.WipeDisk, 300*time.Millisecond, voters...)
	r.After(4*time.Second, func() {
		seen := harness.State[repair](r)
		for _, n := range voters {
			seen.said = append(seen.said, steps.Complaints(r, n))
		}
		remedy()
	})
}

func wipeAllControllers(r *harness.Run) {
	r.Strike(sim.WipeDisk, 300*time.Millisecond, r.Resolve("@controllers")...)
	r.Judge.ControllersWiped()
}

func loseSlaveFiles(r *harness.Run, names ...string) {
	slave := r.Aim(r.One("@slave/a/0"))
	r.Strike(sim.CrashExit, 2*time.Second, slave)
	r.After(time.Second, func() { removeFiles(r, slave, names...) })
}
