package sim

import (
	"testing"

	"lockstep/node"
	"lockstep/node/wire"
)

// pacer is an echo that reads its one session only while few answers are owed.
type pacer struct {
	*echo
	session  node.SessionID
	muted    bool
	last     int32 // the newest frame
	disorder int
	mostOwed int
}

func (p *pacer) Receive(now node.Now, s node.SessionID, f *wire.Frame) {
	if f.Head.Opaque != p.last+1 {
		p.disorder++
	}
	p.session, p.last = s, f.Head.Opaque
	p.echo.Receive(now, s, f)
	p.mostOwed = max(p.mostOwed, len(p.waiters))
}

func (p *pacer) Settle(now node.Now, fx *node.Effects) {
	p.echo.Settle(now, fx)
	if busy := len(p.waiters) > 0; busy != p.muted {
		p.muted = busy
		fx.Mutes = append(fx.Mutes, node.Mute{Session: p.session, On: busy})
	}
}

func TestMuteKeepsFramesOutsideTheMachine(t *testing.T) {
	const window = 100
	o := DefaultOptions()
	o.SettleTwice = true
	o.Net.Bandwidth = 200_000_000 // or the first window arrives at one instant
	w := New(o, &Plan{Seed: 1})
	defer w.Close()
	server, client := &pacer{echo: newEcho("s1:1", 0)}, newPinger("s1:1")
	client.window, client.size = window, 30_000
	w.Add(NodeSpec{Name: "s1", Boot: func(l Life) (node.Machine, Doer, error) {
		store, _, err := openToyStore(l.Disk)
		return server, store, err
	}})
	w.Add(NodeSpec{Name: "c1", Boot: func(Life) (node.Machine, Doer, error) { return client, nil, nil }})
	w.RunWhile(10*sec, func() bool { return client.ok < 3*window })
	mustBeClean(t, w)
	if client.ok < 3*window {
		t.Errorf("%d requests were answered, want %d", client.ok, 3*window)
	}
	if server.disorder > 0 {
		t.Errorf("%d frames came out of order", server.disorder)
	}
	if server.mostOwed > 10 {
		t.Errorf("the server held %d of the %d requests at once, want at most 10", server.mostOwed, window)
	}
}
