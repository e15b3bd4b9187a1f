package disks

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

var _ = harness.Register(theme, staleVote)

var staleVote = &harness.Drill{
	ID: "P-stale-vote", Name: "stale-vote", Brief: "A slave acknowledges on a disk that lies",
	Economy: harness.Frugal,
	Story:   "A slave acknowledges on a disk that lies, and restarts without the record. The old master is cut off, runs on and still counts that acknowledgement. Only the slave that kept running may replace it (P22).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.Flush, s.Class, s.Lease, s.Unclean = broker.SyncFlush, ha.ClassDurable, broker.LeaseRequired, false
		s.LeaseDuration, s.SlaveTimeout, s.Rate = 10*time.Second, 3*time.Second, 100
		s.UseDefaultTimes()
	},
	Begin: func(r *harness.Run) { r.Stage("stale-vote", func(*sim.Fault) { voteAndForget(r) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("stale-vote", c.Between(2*time.Second, 4*time.Second), 0, 0)}
	},
	Chaos: int64(14 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		steps.NoLoss,
		{Name: "the restarted slave does not lead", Text: "the master is replaced, and by the slave that kept running", Check: func(r *harness.Run) string {
			e, ok := steps.ElectionAfter(r, r.Stamp("lie"))
			return steps.Unless(ok && e.Broker != r.Victim, "the election was: "+e.String())
		}},
	},
}

func voteAndForget(r *harness.Run) {
	master, liar, other := r.One("@master/a"), r.One("@slave/a/0"), r.One("@slave/a/1")
	if r.IDOf(liar) > r.IDOf(other) { // the lower id wins a tie
		liar, other = other, liar
	}
	r.Aim(liar)
	r.Note("lie")
	controllers := r.Resolve("@controllers")
	r.Sever(sim.Cut, 6*time.Second, []string{master}, controllers)
	held := r.Sever(sim.Stall, 6*time.Second, []string{master}, []string{other})
	lie := r.Inject(&sim.Fault{Kind: sim.DiskLies, Nodes: []string{liar}})
	r.After(60*time.Millisecond, func() {
		r.Sever(sim.Cut, 6*time.Second, []string{master}, []string{liar})
		r.Inject(&sim.Fault{Kind: sim.PowerLoss, Nodes: []string{liar}, For: int64(300 * time.Millisecond), Arg: -1})
		r.End(lie)
	})
	// The other slave now stores the record, before it hears of the election.
	r.On(event.Elected, nil, func(event.Event) {
		r.Sever(sim.Cut, 2*time.Second, []string{other}, controllers)
		r.End(held)
	})
}
