package failover

import (
	"fmt"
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

var _ = harness.Register(theme, longerLog)

// longerLog makes an unclean election choose between epochs.
var longerLog = &harness.Drill{
	ID: "M-longer-log", Name: "longer-log", Brief: "A longer log of an older epoch must not win",
	Economy: harness.Frugal,
	Story: "Unclean elections are allowed. A cut-off master with most of the clients appends a long branch that nobody acknowledges, " +
		"while a new epoch acknowledges a little. Then the new master dies, its slave loses power and may not lead cleanly, " +
		"and the old master is back: the last epoch decides, not the length, so nothing is lost.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.Unclean, s.Lease, s.Flush, s.Class = true, broker.LeaseOff, broker.AsyncFlush, ha.ClassReceived
		s.HeartbeatTimeout, s.ScanInterval, s.NotCatchup, s.Clients = 10*time.Second, time.Second, 15*time.Second, 4
	},
	Begin: func(r *harness.Run) { r.Stage("longer-log", func(f *sim.Fault) { longBranch(r, f) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		when, down := c.Between(2*time.Second, 4*time.Second), c.Drawn(25*time.Second, 30*time.Second)
		return []*sim.Fault{harness.Stage("longer-log", when, down, c.Rnd.Between(3000, 6000))}
	},
	Chaos: int64(75 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"two branches"}},
	Assertions: []harness.Assertion{
		{
			Name: "the last epoch wins",
			Text: "the unclean election takes the log of the newest epoch",
			Check: func(r *harness.Run) string {
				e, ok := steps.ElectionAfter(r, r.Stamp("two branches"))
				if !ok {
					return "nobody was elected"
				}
				if e.Broker != r.Victim {
					return fmt.Sprintf("broker %d is elected (%s), the newest epoch is in the log of %d", e.Broker, e.Text, r.Victim)
				}
				return ""
			},
		},
		{
			Name: harness.NoLoss,
			Text: "the unclean election costs nothing that was acknowledged, allowed or not",
			Check: func(r *harness.Run) string {
				if n := r.Judge.Ledger.Counts.Lost; n > 0 {
					return fmt.Sprintf("%d lost", n)
				}
				return ""
			},
		},
	},
}

// longBranch isolates the master with its clients, lets the others go on for a
// while, and then leaves the old master and one slave of the new epoch.
func longBranch(r *harness.Run, f *sim.Fault) {
	m := r.One("@master/a")
	side := []string{m, harness.ProducerNode(0), harness.ProducerNode(1), harness.ProducerNode(2)}
	cut := r.Sever(sim.Cut, time.Minute, side, steps.Others(r.Nodes, side...))
	r.On(event.SetAltered, func(e event.Event) bool {
		return steps.GroupIs(e, 0) && e.Epoch > steps.EpochAtFault(r) && len(e.Set) == 2
	}, func(e event.Event) {
		successor := r.Truth.Node(e.Group, e.Broker)
		slave := r.Truth.Node(e.Group, e.Set.Without(e.Broker)[0])
		r.Victim = r.IDOf(slave)
		r.After(time.Duration(f.Arg)*time.Millisecond, func() {
			r.Mark("two branches")
			r.Note("two branches")
			r.End(cut)
			r.Strike(sim.CrashExit, time.Duration(f.For), successor)
			r.Inject(&sim.Fault{Kind: sim.PowerLoss, Nodes: []string{slave}, For: int64(300 * time.Millisecond), Arg: -2})
		})
	})
}
