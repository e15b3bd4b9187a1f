package fencing

import (
	"fmt"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, leaseExpiry)

// leaseExpiry loses, delays, repeats and reorders grants, on clocks inside the bound.
var leaseExpiry = &harness.Drill{
	ID: "C1", Name: "lease-expiry", Brief: "Lease grants are lost, late or repeated",
	Economy: harness.Frugal,
	Story:   "Grants are lost, late, repeated and reordered by retries and by a change of the controllers' leader, on clocks that drift and machines that sleep within the margin. With a required lease writes end by the deadline and come back with the next grant; without one they go on. Never do two brokers write at once.",
	Needs:   steps.Replicas2,
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Groups, s.Replicas, s.Controllers, s.Throttle = 1, 3, 3, 0
		s.Lease = harness.Pick(rnd, broker.LeaseRequired, broker.LeaseRequired, broker.LeaseOff)
		s.Min = harness.Pick(rnd, 1, 2)
		s.Skew = true
	},
	Faults: leaseFaults,
	Chaos:  int64(115 * time.Second),
	Least:  checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{Name: "required: writes end by the deadline", Text: "when grants are lost the master is not writable once the last one has run out, without any message", Check: func(r *harness.Run) string {
			from, to, lost := grantsLost(r)
			if !lost || r.Setup.Lease != broker.LeaseRequired {
				return harness.Moot
			}
			e, ok := r.Judge.First(event.LeaseExpired, func(e event.Event) bool { return e.At > from && e.At < to })
			if limit := from + int64(r.Setup.LeaseDuration) + r.Within(100*time.Millisecond); !ok || e.At > limit {
				return fmt.Sprintf("grants were lost from %s, the lease of %v had not ended by %s", harness.Instant(from), r.Setup.LeaseDuration, harness.Instant(limit))
			}
			return ""
		}},
		{Name: "nothing acknowledged without a lease", Text: "no SEND_OK leaves a broker between the end of its lease and the next grant", Check: func(r *harness.Run) string {
			if r.Setup.Lease != broker.LeaseRequired {
				return harness.Moot
			}
			return acksUnleased(r)
		}},
		{Name: "off: writes go on", Text: "without leases the master acknowledges through the whole gap", Check: func(r *harness.Run) string {
			from, to, lost := grantsLost(r)
			if !lost || r.Setup.Lease != broker.LeaseOff {
				return harness.Moot
			}
			if e, ok := steps.ElectionAfter(r, from); ok && e.At < to {
				return harness.Moot // a stream whose acknowledgements are lost soon carries nothing: heartbeats too were lost
			}
			if steps.AcksBetween(r, harness.GroupName(0), to-int64(2*time.Second), to) == 0 {
				return fmt.Sprintf("nothing was acknowledged in the last 2s of a gap from %s to %s", harness.Instant(from), harness.Instant(to))
			}
			return ""
		}},
		{Name: "writable again by the next grant", Text: "when grants come again writes go on, without another election", Check: func(r *harness.Run) string {
			from, to, lost := grantsLost(r)
			if !lost {
				return harness.Moot
			}
			if n := steps.AcksBetween(r, harness.GroupName(0), to, to+int64(5*time.Second)); n == 0 {
				return fmt.Sprintf("nothing was acknowledged in the 5s after %s", harness.Instant(to))
			}
			kept := to-from < r.Setup.World.Net.StreamTimeout && !heartbeatsLost(r, from, to) // they end with their connection
			if e, ok := steps.ElectionAfter(r, to); ok && kept && e.At < to+int64(5*time.Second) {
				return fmt.Sprintf("epoch %d was elected at %s, after grants came again", e.Epoch, harness.Instant(e.At))
			}
			return ""
		}},
		{Name: "one writable master at a time", Text: "late, repeated and reordered grants never make two brokers writable, nor one after its deadline", Check: func(r *harness.Run) string {
			for _, f := range r.Judge.Invariants.Findings() {
				if f.Name == "lease-overlap" || f.Name == "two-writers" {
					return f.Text
				}
			}
			return ""
		}},
	},
}

// leaseFaults first loses all grants for longer than one lasts, then draws three
// more troubles of the way between controllers and master.
func leaseFaults(c *harness.Cast) []*sim.Fault {
	controllers, master := []string{"@controllers"}, []string{"@master/a"}
	long := c.Setup.LeaseDuration + c.Drawn(2*time.Second, 5*time.Second)
	out := []*sim.Fault{harness.Sever(sim.Cut, sim.Away, c.Between(2*time.Second, 4*time.Second), long, controllers, master)}
	begin := 28*time.Second + max(0, c.Setup.LeaseDuration-10*time.Second) // after the first
	for range 3 {
		when := c.Between(begin, begin+3*time.Second)
		begin += 26 * time.Second
		switch c.Rnd.Intn(6) {
		case 0: // a few grants lost
			out = append(out, harness.Sever(sim.Cut, sim.Away, when, c.Drawn(time.Second, c.Setup.LeaseDuration/2), controllers, master))
		case 1: // all late
			out = append(out, harness.WithArg(harness.Sever(sim.Delay, sim.Split, when, c.Drawn(6*time.Second, 16*time.Second), controllers, master), c.Rnd.Between(int64(300*time.Millisecond), int64(3*time.Second))))
		case 2: // held, then a burst: old grants in any number, with retries behind them
			out = append(out, harness.Sever(sim.Stall, sim.Away, when, c.Drawn(2*time.Second, 14*time.Second), controllers, master))
		case 3: // another leader grants
			out = append(out, harness.Strike(harness.Pick(c.Rnd, sim.CrashExit, sim.CrashSilent, sim.Pause), when, c.Drawn(3*time.Second, 10*time.Second), "@leader"))
		case 4: // the machine sleeps, its clock runs
			out = append(out, harness.Strike(sim.Suspend, when, c.Drawn(time.Second, 18*time.Second), "@master/a"))
		case 5: // drift within the margin
			f := harness.Strike(sim.ClockDrift, when, c.Drawn(10*time.Second, 20*time.Second), harness.Pick(c.Rnd, "@master/a", "@leader", "@slave/a/0"))
			out = append(out, harness.WithArg(f, c.Rnd.Between(-20_000, 20_000)))
		}
	}
	return out
}

// grantsLost is when the first fault kept all grants from the master; lost is false
// where a plan brings no such fault.
func grantsLost(r *harness.Run) (from, to int64, lost bool) {
	f := r.FirstFault()
	return f.When.At, f.When.At + f.For, f.For > 0
}

// heartbeatsLost reports whether the controllers missed group a's master while their
// answers were lost, and for a whole time-out: a stream whose acknowledgements are lost
// soon carries nothing, until a retransmission after the cut.
func heartbeatsLost(r *harness.Run, from, to int64) bool {
	to += max(r.Setup.World.Net.Retransmit.Hi, r.Setup.World.Net.Retransmit.Tail)
	_, ok := r.Judge.First(event.BrokerSilent, func(e event.Event) bool {
		return steps.GroupIs(e, 0) && e.Broker == steps.MasterAtFault(r) && e.At >= from+int64(r.Setup.HeartbeatTimeout-1500*time.Millisecond) && e.At < to
	})
	return ok
}

// acksUnleased names an acknowledgement by a broker whose last word was that it has
// no lease.
func acksUnleased(r *harness.Run) string {
	for i := range r.Judge.AckLog {
		a := &r.Judge.AckLog[i]
		var last event.Event
		for k := range r.Judge.Events {
			e := &r.Judge.Events[k]
			if e.At >= a.At {
				break
			}
			if e.Node == a.Node && (e.Kind == event.Writable || e.Kind == event.NotWritable) {
				last = *e
			}
		}
		if last.Kind == event.NotWritable && strings.Contains(last.Text, "lease") {
			return fmt.Sprintf("%s acknowledged at %s; since %s it was not writable: %s", a.Node, harness.Instant(a.At), harness.Instant(last.At), last.Text)
		}
	}
	return ""
}
