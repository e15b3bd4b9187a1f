package fencing

import (
	"time"

	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/storage"
)

// forger is a node that nobody configured: it dials brokers and says what no honest
// peer would.
type forger struct {
	link    wire.Link
	targets []string
	hold    bool // a session is kept until the other side ends it
	greet   func() []wire.Frame
	react   func(f *wire.Frame) []wire.Frame // nil: answers are not looked at

	dials   uint64
	session node.SessionID
	next    node.Time // next dial
	now     node.Time
	out     node.Effects
}

// forgeEvery is the time between two tries of a forger.
const forgeEvery = 200 * time.Millisecond

var _ node.Machine = (*forger)(nil)

func (g *forger) say(frames []wire.Frame) {
	for _, f := range frames {
		g.out.Send(g.session, f)
	}
}

// SessionUp greets.
func (g *forger) SessionUp(now node.Now, s node.SessionID, _ node.Peer) {
	if g.now = now.Mono; s == g.session {
		g.say(g.greet())
	}
}

// Receive answers what the target says.
func (g *forger) Receive(now node.Now, s node.SessionID, f *wire.Frame) {
	if g.now = now.Mono; s == g.session && g.react != nil {
		g.say(g.react(f))
	}
}

// SessionDown makes it try again.
func (g *forger) SessionDown(now node.Now, s node.SessionID, _ string) {
	if g.now = now.Mono; s == g.session {
		g.session, g.next = 0, now.Mono.Add(forgeEvery)
	}
}

// DiskDone never happens.
func (g *forger) DiskDone(node.Now, *storage.Result) {}

// Stop ends it.
func (g *forger) Stop(node.Now) { g.out.Exit = &node.Exit{Code: node.ExitClean, Reason: "stopped"} }

// Settle dials the targets in turn.
func (g *forger) Settle(now node.Now, fx *node.Effects) {
	g.now = now.Mono
	if g.now >= g.next && (g.session == 0 || !g.hold) {
		if g.session != 0 {
			g.out.Closes = append(g.out.Closes, g.session)
		}
		g.session, g.next = node.Dialled|node.SessionID(g.dials+1), g.now.Add(forgeEvery)
		g.out.Dials = append(g.out.Dials, node.Dial{Session: g.session, Link: g.link, Addr: g.targets[int(g.dials)%len(g.targets)]})
		g.dials++
	}
	fx.Sends, fx.Dials, fx.Closes = append(fx.Sends, g.out.Sends...), append(fx.Dials, g.out.Dials...), append(fx.Closes, g.out.Closes...)
	if g.out.Exit != nil {
		fx.Exit = g.out.Exit
	}
	g.out.Reset()
}

// Deadline is the next try.
func (g *forger) Deadline() node.Time {
	if g.hold && g.session != 0 {
		return node.Never
	}
	return g.next
}

// Listeners: nobody dials it.
func (g *forger) Listeners() []node.Listener { return nil }

// CheckInvariants has nothing to assert.
func (g *forger) CheckInvariants() {}

// Conditions are none.
func (g *forger) Conditions() []node.Condition { return nil }

// Gauges are none.
func (g *forger) Gauges(func(string, float64)) {}

// forgerNode is the forger's name.
const forgerNode = "forger"

// forge adds a forger that is started by release.
func forge(r *harness.Run, make func() *forger) {
	r.Add(sim.NodeSpec{Name: forgerNode, Late: true, Boot: func(sim.Life) (node.Machine, sim.Doer, error) { return make(), nil, nil }})
}

// release lets the forger run for a while.
func release(r *harness.Run, lasts time.Duration) {
	r.Inject(&sim.Fault{Kind: sim.Start, Nodes: []string{forgerNode}})
	r.After(lasts, func() { r.Inject(&sim.Fault{Kind: sim.Stop, Nodes: []string{forgerNode}}) })
}
