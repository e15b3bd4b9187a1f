package worlds

import (
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// Hours is the standard world over a long time, for whoever measures what a node keeps:
// a light load, messages that expire after ten minutes, and each twenty minutes a master,
// a producer, a consumer and the controllers' leader that die and come back. What nodes
// hold up to a limit, the newest parts of their logs, is limited low, so that the rest can
// be seen.
// It is no drill of the table: what it shows is not in its verdict.
func Hours(lasts time.Duration) *harness.Drill {
	d := *randomWorld
	d.Dense = nil // a benchmark needs the same world each time
	d.ID, d.Name, d.Story = "hours", "hours", "Hours of a light load with deaths of every kind of node."
	d.Chaos, d.Economy = int64(lasts), 0
	d.Pin = func(_ *prng.Source, s *harness.Setup) {
		*s = harness.StandardSetup()
		s.Rate, s.Reserved, s.SegmentBytes = 4, 10*time.Minute, 64<<10
	}
	d.Broker = func(_ *harness.Run, _ sim.Life, o *broker.Options) {
		o.CleanResourceInterval, o.RetentionWait, o.MaxTailBytes = 10*time.Second, 2*time.Second, 256<<10
	}
	d.Controller = func(_ *harness.Run, _ sim.Life, o *controller.Options) { o.SnapshotEvery, o.KeepEntries = 20, 10 }
	d.Faults = func(*harness.Cast) (out []*sim.Fault) {
		for at := 10 * time.Minute; at < lasts; at += 20 * time.Minute {
			for i, who := range []string{"@master/a", "p2", "w1", "@leader"} {
				out = append(out, harness.Strike(sim.CrashSilent, harness.At(at+time.Duration(i)*time.Minute), 20*time.Second, who))
			}
		}
		return append(out, harness.Stage("repair", harness.At(lasts-2*time.Second), 0, 0))
	}
	return &d
}
