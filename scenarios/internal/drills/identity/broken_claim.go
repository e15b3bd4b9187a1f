package identity

import (
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, brokenClaim)

const stillMember = "broken claim of a member of the set"

// brokenClaim takes a member's page cache and then everybody else.
var brokenClaim = &harness.Drill{
	ID: "M-broken-claim", Name: "broken-claim", Brief: "A slave loses acknowledged bytes to a power loss",
	Economy: harness.Frugal,
	Story:   "Received bytes are acknowledged. A member loses power and with it bytes it had acknowledged; when its new life registers, the others die. It says that its claim is broken, so it does not lead: the group waits until all are back, and then takes the longest log (P1, P16).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.Flush, s.Class, s.Rate = broker.AsyncFlush, ha.ClassReceived, 100
		s.NotCatchup, s.HeartbeatTimeout = 15*time.Second, harness.Pick(rnd, 3*time.Second, 5*time.Second)
	},
	Begin: func(r *harness.Run) {
		r.JudgeMembers() // the wait for a witness (P25) would hide that it stays electable
		r.Stage("broken-claim", func(f *sim.Fault) {
			b := r.One("@slave/a/0")
			r.Victim = r.IDOf(b)
			others := steps.Others(r.Resolve("@brokers/a"), b)
			r.Sever(sim.Cut, 2*time.Second, []string{b}, others) // or the master hears a reset, and drops it before it registers
			r.Inject(&sim.Fault{Kind: sim.PowerLoss, Nodes: []string{b}, For: int64(200 * time.Millisecond), Arg: -1})
			r.Note("dark")
			r.On(event.BrokerRegistered, steps.OfBroker(r.Victim), func(event.Event) {
				if r.Truth.Refresh(harness.GroupName(0)).Set.Has(r.Victim) {
					r.Mark(stillMember)
				}
				r.Mark("others lost")
				r.Strike(sim.CrashExit, time.Duration(f.For), others...)
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("broken-claim", c.Between(2*time.Second, 5*time.Second), c.Drawn(15*time.Second, 20*time.Second), 0)}
	},
	Chaos: int64(50 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"others lost"}},
	Rare:  []string{stillMember},
	Assertions: []harness.Assertion{
		{Name: "never leads before it joins", Text: "the life with the broken claim is not elected before all are back", Check: func(r *harness.Run) string {
			return steps.ElectedWithout(r, harness.GroupName(0), r.Victim, r.Stamp("dark"))
		}},
		steps.NoLoss,
	},
}
