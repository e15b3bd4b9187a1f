package replication

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, nonMember)

// nonMember leaves a slave that follows and is in no committed set, and stops the
// one that is.
var nonMember = &harness.Drill{
	ID: "M-non-member", Name: "non-member", Brief: "A slave outside the set must not count",
	Economy: harness.Frugal,
	Story:   "Two copies are asked for. A slave follows again but the controllers are out of reach, so no set lets it in; then the other slave, the member, stops. Acknowledgements of the one that is in no set do not count: sends wait.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Controllers, s.Replicas, s.All, s.Count, s.Min, s.Throttle = 1, 3, 3, false, 2, harness.Pick(rnd, 1, 2), 0
		s.Lease, s.HeartbeatTimeout, s.NotCatchup = broker.LeaseOff, 10*time.Second, 15*time.Second
	},
	Begin: func(r *harness.Run) {
		r.Stage("non-member", func(f *sim.Fault) {
			m, b, a := r.One("@master/a"), r.One("@slave/a/0"), r.One("@slave/a/1")
			id := r.IDOf(b)
			r.Strike(sim.CrashExit, 2*time.Second, b)
			r.On(event.SlaveJoined, func(e event.Event) bool { return e.Node == m && e.Broker == id }, func(event.Event) {
				r.Sever(sim.Cut, 8*time.Second, []string{m}, r.Resolve("@controllers"))
				r.After(time.Duration(f.Arg)*time.Millisecond, func() {
					r.Mark("member stops")
					r.Note("member stops")
					r.Strike(sim.Pause, time.Duration(f.For), a)
				})
			})
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("non-member", c.Between(2*time.Second, 5*time.Second), c.Drawn(2*time.Second, 4*time.Second), c.Rnd.Between(300, 1000))}
	},
	Chaos: int64(40 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"member stops"}},
	Assertions: []harness.Assertion{
		{Name: "it does not count", Text: "while the only other member stands still nothing is acknowledged", Check: func(r *harness.Run) string {
			from, lasts := r.Stamp("member stops"), r.FirstFault().For
			if lasts == 0 {
				return harness.Moot
			}
			if n := steps.AcksBetween(r, harness.GroupName(0), from+int64(200*time.Millisecond), from+lasts); n > 0 {
				return fmt.Sprintf("%d sends were acknowledged", n)
			}
			return ""
		}},
		steps.NoLoss,
	},
}
