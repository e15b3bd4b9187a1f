package controller

import (
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// TestMasterThatGetsNoAnswers: without leases it goes on writing, so it is not replaced at its
// time-out where that could lose messages.
func TestMasterThatGetsNoAnswers(t *testing.T) {
	const timeout = 10 * time.Second
	for _, c := range []struct {
		name   string
		policy ha.AckPolicy
		then   func(master *broker) // half a time-out later
		after  time.Duration        // of the election; 0 for none
	}{
		{"for good", 1, func(*broker) {}, 3 * timeout},
		{"two of three", 2, func(*broker) {}, 3 * timeout},
		{"all in sync", ha.AckAll, func(*broker) {}, timeout},
		{"then silent", 1, func(m *broker) { m.silent = true }, timeout + timeout/2},
		{"for a while", 1, func(m *broker) { m.b.after(timeout, func() { m.deaf = false }) }, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newBench(t, 3, func(o *Options) { o.WriteLease, o.ScanNotActiveBrokerInterval = LeaseOff, 100*time.Millisecond }).startAll()
			all := []*broker{b.addBroker(1, 0), b.addBroker(2, 0), b.addBroker(3, 0)}
			for _, br := range all {
				br.policy, br.reach = c.policy, wire.ReachReport{IntervalMillis: 1000}
			}
			b.until("first election", 30*time.Second, func() bool { r := b.record(); return r.Elected() })
			b.fill()
			b.run(2 * time.Second)
			master, at := b.master(), b.now
			master.deaf = true
			b.run(timeout / 2)
			c.then(master)
			if c.after == 0 {
				if b.run(4 * timeout); b.record().Epoch != 1 {
					t.Errorf("epoch %d", b.record().Epoch)
				}
				return
			}
			b.until("election", 4*timeout, func() bool { return b.record().Epoch == 2 })
			if took := b.now.Sub(at); took < c.after-2*time.Second || took > c.after+2*time.Second {
				t.Errorf("elected after %v, want %v", took, c.after)
			}
		})
	}
}
