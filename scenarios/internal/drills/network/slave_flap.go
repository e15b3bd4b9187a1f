package network

import (
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, steps.Fixed(steps.Scripted(21*time.Second, flap, harness.Drill{
	ID: "A2", Name: "slave-flap", Brief: "A slave's link stalls again and again",
	Economy:  harness.Frugal,
	Story:    "A slave's link stalls for 1, 4 and 8 s. The variant is haMaxTimeSlaveNotCatchup: a small value turns jitter into set changes, and a large one into time without writes.",
	Variants: []harness.Variant{"2s", "6s", "15s"},
	Assertions: []harness.Assertion{
		steps.Assert("only long stalls change the set", "the slave leaves and rejoins once for each stall that exceeds the limit", func(r *harness.Run) string {
			short, _ := slices.BinarySearch(stalls, r.Setup.DropsAfter())
			got, want := len(steps.During(r, event.SetAltered)), 2*(len(stalls)-short)
			r.Figure("set changes", int64(got))
			return steps.Unless(got == want, fmt.Sprintf("%d set changes, expected %d", got, want))
		}),
		steps.Assert("the limit bounds each outage", "each stall stops writes for its length or the limit, whichever is shorter, give or take a check period", boundedOutages),
		steps.AllRejoin, steps.NoLoss,
	},
}), func(s *harness.Setup) {
	s.All, s.Min = true, 2
	s.NotCatchup = map[harness.Variant]time.Duration{"2s": 2 * time.Second, "6s": 6 * time.Second, "15s": 15 * time.Second}[s.Variant]
}))

var stalls = []time.Duration{time.Second, 4 * time.Second, 8 * time.Second}

func flap(r *harness.Run, _ time.Duration) {
	master, slave, at := r.Resolve("@master/a"), r.Resolve("@slave/a/0"), time.Duration(0)
	for _, stall := range stalls {
		r.After(at, func() { r.Sever(sim.Stall, stall, master, slave) })
		at += stall + 2500*time.Millisecond
	}
}

func boundedOutages(r *harness.Run) string {
	var got, want time.Duration
	for _, stall := range stalls {
		want += min(stall, r.Setup.DropsAfter())
	}
	last := r.Stamp(steps.FaultBegan)
	for _, ack := range r.Judge.AckLog {
		if gap := time.Duration(ack.At - last); gap > r.Load.Interval*3/2 {
			got += gap
		}
		last = max(last, ack.At)
	}
	r.Figure("unwritable ms", got.Milliseconds())
	return steps.Unless((got-want).Abs() <= time.Duration(len(stalls))*r.Setup.CheckSet, fmt.Sprintf("no writes for %v, expected %v", got, want))
}
