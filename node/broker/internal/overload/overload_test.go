package overload

import (
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node"
)

const (
	kB = 1000
	mB = 1000 * kB
)

var shipped = Limits{Timeout: 3 * time.Second, Patience: 3 * time.Second, Batch: 128 << 10}

func TestRefuses(t *testing.T) {
	saturated := Estimate{Capacity: mB}
	rough := Estimate{Capacity: mB, Rough: true, Failing: true}
	exact := Estimate{Capacity: mB, Exact: true}
	failing := Estimate{Capacity: mB, Failing: true}
	shedding := Estimate{Capacity: mB, Shedding: true}
	alone := shipped
	alone.Timeout = 5 * time.Second
	all := func(b Bytes) Backlog { return Backlog{Unproven: b, Essential: b, Age: time.Second} }
	for name, c := range map[string]struct {
		estimate Estimate
		backlog  Backlog
		limits   Limits
		want     bool
	}{
		"no capacity is known":            {Estimate{Failing: true}, all(100 * mB), shipped, false},
		"within the margin":               {saturated, all(3600 * kB), shipped, false},
		"beyond the margin":               {saturated, all(3700 * kB), shipped, true},
		"exact, and within the margin":    {exact, all(3150 * kB), shipped, false},
		"exact, and beyond the margin":    {exact, all(3200 * kB), shipped, true},
		"a lone master waits longer":      {saturated, all(5 * mB), alone, false},
		"but sheds down to the same wait": {shedding, all(1300 * kB), alone, true},
		"queued sends have more time":     {saturated, Backlog{Queued: 5 * mB}, shipped, false},
		"failures end the margin":         {failing, all(3100 * kB), shipped, true},
		"failures refuse nothing timely":  {failing, all(3 * mB), shipped, false},
		"rough, and a young backlog":      {rough, Backlog{Unproven: 9 * mB, Essential: 9 * mB}, shipped, false},
		"rough, and an old backlog":       {rough, all(9 * mB), shipped, true},
		"a straggler":                     {failing, Backlog{Unproven: 9 * mB, Essential: mB}, shipped, false},
		"within the target":               {shedding, all(1200 * kB), shipped, false},
		"the queue counts":                {shedding, Backlog{Unproven: mB, Queued: mB}, shipped, true},
		"so does the time in it":          {shedding, Backlog{Unproven: mB, Waited: time.Second}, shipped, true},
		"one batch":                       {Estimate{Capacity: kB, Shedding: true}, all(shipped.Batch), shipped, false},
	} {
		if got := Refuses(c.estimate, c.backlog, c.limits); got != c.want {
			t.Errorf("%s: refuses = %v, want %v", name, got, c.want)
		}
	}
}

func TestSuspects(t *testing.T) {
	const now = node.Time(time.Minute)
	large := sample{bytes: 200 * kB, busy: time.Second, latency: time.Second}
	small := sample{bytes: 10 * kB, busy: time.Second, latency: time.Second}
	meter := func(gradual bool, s ...sample) Meter {
		return Meter{episode: episode{samples: s, gradual: gradual}, lateProof: now + 1}
	}
	forgotten, shedding := meter(true, large), meter(true, large)
	forgotten.lateProof = now
	shedding.refusal, shedding.episode.capacity = now+1, mB
	for name, c := range map[string]struct {
		meter Meter
		bound Bytes // 0 if nothing is suspected
	}{
		"a stall gives no sample":          {meter(true), 0},
		"a gradual onset":                  {meter(true, small, large), 600 * kB},
		"one batch is never too much":      {meter(true, small), shipped.Batch},
		"a sudden onset, and small writes": {meter(false, small), 0},
		"a sudden onset, and a large one":  {meter(false, large, small), 1200 * kB},
		"a long episode":                   {meter(true, large, large, large, large), 0},
		"nothing is late":                  {forgotten, 0},
		"refusals have begun":              {shedding, 0},
	} {
		bound, suspects := c.meter.Suspects(now, shipped)
		if suspects != (c.bound > 0) || suspects && bound != c.bound {
			t.Errorf("%s: suspects = %v above %d bytes, want %d", name, suspects, bound, c.bound)
		}
	}
}

func TestDisksThatTakeTurnsCarryTheirMean(t *testing.T) {
	little, much := sample{bytes: 100 * kB, busy: time.Second}, sample{bytes: 300 * kB, busy: time.Second}
	for name, c := range map[string]struct {
		samples samples
		want    Rate
	}{
		"a young episode":           {samples{little, much, little}, 300 * kB},
		"a long one":                {samples{little, much, little, much, little}, 200 * kB},
		"the newest may be the end": {samples{much, little, much, little, much}, 300 * kB},
	} {
		if got := c.samples.best(); got != c.want {
			t.Errorf("%s: %d bytes a second, want %d", name, got, c.want)
		}
	}
}

func TestAQuickSampleKeepsOnlyACapacityThatItConfirms(t *testing.T) {
	late := sample{bytes: mB, proofs: 10, busy: time.Second, latency: time.Second}
	for name, c := range map[string]struct {
		before, rate, want Rate
	}{
		"the load has paused":    {mB, 950 * kB, mB},
		"the group has sped up":  {mB, 2 * mB, 0},
		"the load is lower":      {mB, 500 * kB, 0},
		"no capacity was known":  {0, mB, 0},
		"it was a little higher": {mB, 1100 * kB, 1050 * kB},
	} {
		e := episode{samples: samples{late}, capacity: c.before}
		e.add(sample{bytes: Bytes(c.rate), proofs: 10, busy: time.Second, latency: 200 * time.Millisecond}, false, shipped)
		if e.capacity != c.want {
			t.Errorf("%s: a capacity of %d, want %d", name, e.capacity, c.want)
		}
	}
}

// curve gives a rate for each time.
type curve func(time.Duration) Rate

func flat(r Rate) curve { return func(time.Duration) Rate { return r } }

// step differs from the usual rate for a while, from the fifth second on.
func step(usual, other Rate, lasts time.Duration) curve {
	return func(at time.Duration) Rate {
		if at >= 5*time.Second && at < 5*time.Second+lasts {
			return other
		}
		return usual
	}
}

// lastRefusal offers a load to a link for 40 s. It returns 0 if nothing is refused.
func lastRefusal(load, link curve, roundTrip time.Duration) (last time.Duration) {
	const tick, ticksPerSecond = 10 * time.Millisecond, 100
	var m Meter
	end, sent := ha.LogOffset(1), ha.LogOffset(1)
	underWay := make([]ha.LogOffset, roundTrip/tick)
	for at := tick; at < 40*time.Second; at += tick {
		now := node.Time(at)
		sent = min(end, sent+ha.LogOffset(link(at)/ticksPerSecond))
		underWay = append(underWay, sent)
		m.Observe(now, underWay[0], end, shipped)
		underWay = underWay[1:]
		m.Check()
		unproven := Bytes(end - m.Proven())
		if Refuses(m.Estimate(now), Backlog{Unproven: unproven, Essential: unproven, Age: m.Age(now)}, shipped) {
			m.Refused(now, shipped)
			last = at
		} else {
			end += ha.LogOffset(load(at) / ticksPerSecond)
		}
	}
	return last
}

func TestAnOrdinaryDayRefusesNothing(t *testing.T) {
	for _, roundTrip := range []time.Duration{0, 150 * time.Millisecond, 600 * time.Millisecond} {
		for name, c := range map[string]struct{ load, link curve }{
			"a nearly full link": {flat(990 * kB), flat(mB)},
			"a short stall":      {flat(700 * kB), step(mB, 0, 1500*time.Millisecond)},
			"a long stall":       {flat(mB), step(100*mB, 0, 10*time.Second)},
			"a stall at once":    {flat(mB), spans(100*mB, span{600 * time.Millisecond, 100 * mB}, span{10600 * time.Millisecond, 0})},
			"a burst":            {step(100*kB, 2*mB, 2*time.Second), flat(mB)},
			"a sudden burst":     {step(100*kB, 200*mB, 100*time.Millisecond), flat(10 * mB)},
		} {
			if last := lastRefusal(c.load, c.link, roundTrip); last != 0 {
				t.Errorf("%s, round trip %v: a refusal at %v", name, roundTrip, last)
			}
		}
	}
}

func TestNoStallIsOverload(t *testing.T) {
	for roundTrip := time.Duration(0); roundTrip <= 600*time.Millisecond; roundTrip += 100 * time.Millisecond {
		for stall := 100 * time.Millisecond; stall <= 6*time.Second; stall += 200 * time.Millisecond {
			for _, link := range []Rate{3 * mB, 10 * mB, 100 * mB} {
				if last := lastRefusal(flat(mB), step(link, 0, stall), roundTrip); last != 0 {
					t.Errorf("a stall of %v, round trip %v, %d bytes a second: a refusal at %v", stall, roundTrip, link, last)
				}
			}
		}
	}
}

func TestRefusalsLastAsLongAsTheOverload(t *testing.T) {
	const lasts, ends = 20 * time.Second, 25 * time.Second
	for name, c := range map[string]struct{ load, link curve }{
		"a little more load": {step(500*kB, 1200*kB, lasts), flat(mB)},
		"far more load":      {step(500*kB, 10*mB, lasts), flat(mB)},
		"less capacity":      {flat(2 * mB), step(100*mB, mB, lasts)},
	} {
		if last := lastRefusal(c.load, c.link, 0); (last - ends).Abs() > time.Second {
			t.Errorf("%s: the last refusal is at %v, want about %v", name, last, ends)
		}
	}
}

// span is a rate that holds until some time.
type span struct {
	until time.Duration
	rate  Rate
}

// spans follows them in turn, and then keeps the last rate.
func spans(last Rate, all ...span) curve {
	return func(at time.Duration) Rate {
		for _, s := range all {
			if at < s.until {
				return s.rate
			}
		}
		return last
	}
}

// After a stall, a real connection delivers what its buffers hold, and then carries only the usual load until its window has grown.
func TestTheLoadOnALongLinkIsNotItsCapacity(t *testing.T) {
	const ms = time.Millisecond
	for roundTrip := 100 * ms; roundTrip <= 400*ms; roundTrip += 50 * ms {
		load := spans(mB, span{10100 * ms, mB}, span{10200 * ms, 35 * mB})
		link := spans(10*mB, span{10000 * ms, 10 * mB}, span{11000 * ms, 0}, span{11010 * ms, 100 * mB}, span{11400 * ms, mB})
		if last := lastRefusal(load, link, roundTrip); last != 0 {
			t.Errorf("round trip %v: a refusal at %v", roundTrip, last)
		}
	}
}

func TestABurstSoonAfterAnOverloadIsServed(t *testing.T) {
	const burst = 13 * time.Second
	load := spans(100*kB, span{10 * time.Second, 2 * mB}, span{burst, 100 * kB}, span{burst + time.Second, 3 * mB})
	for _, roundTrip := range []time.Duration{0, 150 * time.Millisecond} {
		if last := lastRefusal(load, flat(mB), roundTrip); last == 0 || last >= burst {
			t.Errorf("round trip %v: the last refusal is at %v, want it in the overload", roundTrip, last)
		}
	}
}
