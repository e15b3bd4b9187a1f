package controller

import (
	"testing"
	"time"
)

// TestSessionCloseGrace: with a grace a master whose sessions closed is replaced when that
// is over, and not by its heartbeat's time-out. One that is back within it stays, and who is
// silent on open sessions has the whole time-out.
func TestSessionCloseGrace(t *testing.T) {
	const grace, timeout = 2 * time.Second, 10 * time.Second
	for _, c := range []struct {
		name  string
		grace time.Duration
		fail  func(m *broker)
		after time.Duration // of the election; 0 for none
	}{
		{"crash", grace, (*broker).crash, grace},
		{"crash without a grace", -time.Millisecond, (*broker).crash, timeout},
		{"silence", grace, func(m *broker) { m.silent = true }, timeout},
		{"blip", grace, func(m *broker) {
			for _, n := range m.b.names {
				m.hangUp(n)
			}
		}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newBench(t, 3, func(o *Options) {
				o.WriteLease, o.ScanNotActiveBrokerInterval, o.SessionCloseGrace, o.HeartbeatTimeout = LeaseOff, 100*time.Millisecond, c.grace, timeout
			}).startAll()
			b.group()
			b.run(2 * time.Second)
			at := b.now
			c.fail(b.master())
			if c.after == 0 {
				if b.run(15 * time.Second); b.record().Epoch != 1 {
					t.Errorf("epoch %d", b.record().Epoch)
				}
				return
			}
			b.until("election", 20*time.Second, func() bool { return b.record().Epoch == 2 })
			if took := b.now.Sub(at); took < c.after-time.Second || took > c.after+time.Second { // a heartbeat's interval
				t.Errorf("elected after %v, want %v", took, c.after)
			}
		})
	}
}
