package harness

import (
	"testing"
	"time"

	"lockstep/scenarios/internal/harness/judge"
	"lockstep/sim"
)

func TestOneWaySendsAreDueOnceTheirLinkHasDrained(t *testing.T) {
	const second = int64(time.Second)
	for name, c := range map[string]struct{ drained, want int64 }{
		"the link drains in time":        {21 * second, 27 * second},
		"the crash meets the link's end": {28 * second, 7 * second},
	} {
		r := &Run{Judge: &judge.Judge{Struck: []judge.Struck{
			{At: 10 * second, Fault: &sim.Fault{Kind: sim.Bandwidth, For: 10 * second, Drained: c.drained}},
			{At: 30 * second, Fault: &sim.Fault{Kind: sim.PowerLoss}},
		}}}
		if got := r.oneWayDue(); got != c.want {
			t.Errorf("%s: sends are due until %v, want %v", name, time.Duration(got), time.Duration(c.want))
		}
	}
}
