package dledger

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

var _ = harness.Register(theme, wipedVoter)

const (
	leaderLost = "the only holder is down"
	holderDown = 6 * time.Second
)

var wipedVoter = &harness.Drill{
	ID: "M-wiped-voter", Name: "wiped-voter", Brief: "A wiped DLedger member must not elect a laggard",
	Economy: harness.Frugal,
	Story:   "A DLedger leader commits with one follower while the other lags. That follower is wiped, and the leader dies before or just after the two have met again. The wiped member and the laggard are a majority, and must not elect.",
	Needs:   needsThree,
	Pin:     func(_ *prng.Source, s *harness.Setup) { group(s, 3) },
	Begin:   func(r *harness.Run) { r.Stage("wipe-voter", func(f *sim.Fault) { wipeVoter(r, f.Arg == 1) }) },
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("wipe-voter", c.Between(0, time.Second), 0, c.Rnd.Between(0, 1))}
	},
	Chaos: int64(16 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{leaderLost}},
	Assertions: []harness.Assertion{
		{Name: "waits for the holder", Text: "nobody serves until the old leader is back", Check: func(r *harness.Run) string {
			if e, ok := servingAfter(r, r.Stamp(leaderLost)); ok && e.At < r.Stamp(leaderLost)+int64(holderDown) {
				return fmt.Sprintf("%s serves at %s", e.Node, harness.Instant(e.At))
			}
			return ""
		}},
		noLoss,
	},
}

func wipeVoter(r *harness.Run, meet bool) {
	leader, wiped, laggard := r.One("@master/a"), r.One("@slave/a/0"), r.One("@slave/a/1")
	cut := r.Sever(sim.Cut, 15*time.Second, []string{leader}, []string{laggard})
	crash := func(event.Event) {
		r.Note(leaderLost)
		r.Mark(leaderLost)
		r.Strike(sim.CrashSilent, holderDown, leader)
		r.After(holderDown-time.Millisecond, func() { r.End(cut) })
	}
	r.After(2*time.Second, func() {
		r.Strike(sim.WipeDisk, 200*time.Millisecond, wiped)
		if meet {
			r.On(event.Following, func(e event.Event) bool { return e.Node == wiped }, crash)
		} else {
			crash(event.Event{})
		}
	})
}
