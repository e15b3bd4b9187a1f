package controller

import (
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// TestWaitForWitnessesOutlastsLeaders: two of three members return after a blackout. The wait for the
// third neither ends early nor begins again when the leading controller changes.
func TestWaitForWitnessesOutlastsLeaders(t *testing.T) {
	const wait, lease = 60 * time.Second, 10 * time.Second
	for _, c := range []struct {
		name        string
		dark, every time.Duration // the blackout lasts; the leader is cut off
	}{
		{"one leader", time.Second, time.Hour},
		{"many leaders", time.Second, 25 * time.Second},
		{"many leaders and a long blackout", 3 * wait, 25 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newBench(t, 3, func(o *Options) { o.RestartedElectionWait, o.LeaseDuration = wait, lease }).startAll()
			all := b.group()
			b.run(2 * time.Second)
			for _, br := range all {
				br.crash()
			}
			b.run(c.dark)
			for _, br := range all[1:] {
				br.reach = wire.ReachReport{IntervalMillis: 1000, Restarted: true}
				br.boot(ha.ClaimHolds)
			}
			back := b.now
			for next := back.Add(c.every); b.record().Epoch == 1 && b.now < back.Add(4*wait); b.run(time.Second) {
				if old := b.needLeader(); b.now >= next {
					b.isolate(old.name)
					b.until("another leader", 10*time.Second, func() bool { return b.leader() != nil && b.leader() != old })
					b.heal()
					next = next.Add(c.every)
				}
			}
			if took := b.now.Sub(back); took < wait || took > wait+3*lease {
				t.Errorf("epoch %d after %v", b.record().Epoch, took)
			}
		})
	}
}
