// Package controller is the controller machine: a replicated record of every
// broker group (who is master in which epoch, which replicas are in sync), kept by
// three or five controllers under raft, and the leader's duties around it:
// answering brokers, noticing silent masters, electing successors, granting write
// leases, and telling brokers of their roles.
//
// The replicated state (state.go) is a pure function of the commands in the log,
// one file a command. Everything that depends on a clock lives with the leader and
// dies with its term. No goroutine, no lock, no clock; the only randomness is the
// election jitter that the raft library draws from crypto/rand.Reader.
//
// Facts come in through the Machine methods, which record; Settle derives all
// effects in the order raft, reads, elections, notices, and repeats until nothing
// changes.
package controller

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/controller/internal/consensus"
	"lockstep/node/controller/internal/election"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/liveness"
	"lockstep/node/controller/internal/peers"
	"lockstep/node/controller/internal/service"
	"lockstep/node/wire"
	"lockstep/storage"
	"lockstep/storage/raftstore"
)

// Controller is one controller. See node.Machine for who calls what.
type Controller struct {
	o     *Options // with the run-time settings
	state *State

	env       *env.Env
	mesh      *peers.Mesh
	raft      *consensus.Raft
	brokers   *liveness.View
	elections *election.Elections
	service   *service.Service
	handlers  []handler
	warnings  []string // see ShowWarnings

	first  bool // Settle has run once
	exited bool
}

var _ node.Machine = (*Controller)(nil)

// New returns the controller that the store's content describes. It refuses options
// that cannot work and stores it cannot read.
func New(o Options, rec raftstore.Recovered) (*Controller, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	if rec.Identity.Node != o.SelfID {
		return nil, fmt.Errorf("controller store belongs to %q, this is %q", rec.Identity.Node, o.SelfID)
	}
	en := env.NewEnv(o)
	c := &Controller{env: en, o: en.Options, state: en.State, mesh: peers.NewMesh(en, &peers.Membership{Identity: rec.Identity}), brokers: liveness.NewView(en)}
	c.elections = election.NewElections(en, c.brokers)
	c.raft = consensus.NewRaft(en, c.mesh, c.elections)
	c.elections.Connect(c.raft)
	c.service = service.NewService(en, c.raft, c.brokers, c.elections)
	if rec.SetAside != "" {
		en.Emit(event.Event{Kind: event.DamageFound, Text: rec.SetAside + "; this controller rejoins as a new member, and votes once it has caught up"})
	}
	if rec.Empty() {
		return c, nil
	}
	if err := c.raft.Load(rec); err != nil {
		return nil, err
	}
	return c, nil
}

// Listeners are the raft port and the port for brokers and tools.
func (c *Controller) Listeners() []node.Listener {
	return []node.Listener{{Link: wire.Remoting, Addr: c.env.Self.Addr}, {Link: wire.Raft, Addr: c.env.Self.Raft}}
}

// Stop hands leadership on, if it is held, and then exits.
func (c *Controller) Stop(now node.Now) {
	if !c.env.Stopping {
		c.env.Stopping, c.env.StopBy = true, now.Mono.Add(2*c.o.ElectionTimeout())
	}
}

// DiskDone records the end of a store operation.
func (c *Controller) DiskDone(now node.Now, r *storage.Result) {
	if c.env.Exit != nil {
		return
	}
	if r.Err != nil {
		c.env.Emit(event.Event{Kind: event.DiskFailed, Text: r.Err.Error()})
		c.env.Leave(node.ExitSuspect, "the controller store failed: "+r.Err.Error())
		return
	}
	c.env.News()
	c.raft.StoreDone(now.Mono, r)
}

// Settle derives every effect; see the package comment for the order.
func (c *Controller) Settle(now node.Now, fx *node.Effects) {
	if c.env.Exit == nil {
		c.beginSettle(now)
		c.raft.SettleMembership(now)
		c.mesh.SettlePeers(now)
		c.drain(now)
		if gaveWay := c.raft.SettleDisk(now.Mono); c.raft.Expire(now) || gaveWay {
			c.drain(now) // the leader may repeat what it has given up
		}
		c.raft.SettleSnapshot()
		c.raft.SettleStop(now)
	}
	c.flush(fx)
}

// drain lets the leader and Raft work until neither has more to do.
func (c *Controller) drain(now node.Now) {
	for c.settleLeader(now) || c.raft.DrainRaft(now) {
	}
	if c.state.Reconfigured() {
		c.mesh.SettlePeers(now) // an applied entry may have added a peer
	}
}

// beginSettle notes how long the loop did not run, and advances raft's time.
func (c *Controller) beginSettle(now node.Now) {
	if !c.first {
		c.first, c.env.Started, c.env.Awake, c.env.Settled = true, now.Mono, now.Mono, now.Mono
		c.raft.Begin(now.Mono)
	}
	if gap := now.Mono.Sub(c.env.Settled); gap > time.Duration(2+c.raft.IdleTicks())*c.o.Tick {
		if c.env.Stalled = now.Mono; gap > c.o.HeartbeatTimeout/2 {
			c.env.Awake = now.Mono
		}
		c.env.News()
	}
	c.env.Settled = now.Mono
	c.raft.Tick(now.Mono)
}

// flush hands the collected effects over.
func (c *Controller) flush(fx *node.Effects) {
	fx.Take(&c.env.Out)
	if c.env.Exit != nil && !c.exited {
		c.exited = true
		fx.Exit = c.env.Exit
	}
}

// Record returns a copy of the locally applied record of the only group with that
// name; ok is false when there is none, or several.
func (c *Controller) Record(name string) (rec Record, ok bool) {
	k, err := c.state.Resolve(Key{Group: name})
	if err != nil {
		return Record{}, false
	}
	return c.RecordOf(k)
}

// RecordOf returns a copy of the locally applied record of k.
func (c *Controller) RecordOf(k Key) (rec Record, ok bool) {
	r := c.state.Group(k)
	if r == nil {
		return Record{}, false
	}
	return r.Clone(), true
}

// State returns a copy of the locally applied state and the log index it covers.
func (c *Controller) State() (State, uint64) { return c.state.Clone(), c.raft.Applied }

// Applied is the log index that the state covers.
func (c *Controller) Applied() uint64 { return c.raft.Applied }

// Leading reports whether this node leads and has applied everything committed
// before its term, and the raft term it is in.
func (c *Controller) Leading() (leads bool, term uint64) { return c.raft.Ready(), c.raft.CurrentTerm() }

// Options returns the options in force. The caller must not change them.
func (c *Controller) Options() *Options { return c.o }

// Leader is the configured id of the leading controller as this one knows it, ""
// when it knows none.
func (c *Controller) Leader() string { return c.raft.LeaderNode() }

// Deadline is the next tick that can have an effect. While this controller waits for
// anybody every wait is checked at each tick.
func (c *Controller) Deadline() node.Time {
	switch {
	case c.exited:
		return node.Never
	case !c.first:
		return 0
	}
	switch look, waiting := c.elections.NextLook(c.raft.NextTick); {
	case waiting:
		return look
	case !c.raft.Running() || c.env.Stopping || !c.mesh.AllMet():
		return c.raft.NextTick
	default:
		return min(look, c.raft.RaftDeadline())
	}
}

// SessionUp records a stream.
func (c *Controller) SessionUp(now node.Now, id node.SessionID, far node.Peer) {
	c.env.Open(id, far)
	if !c.mesh.PeerUp(id, far.Link) && id&node.Dialled != 0 {
		c.elections.DialUp(id)
	}
}

// SessionDown forgets a stream. A heartbeat session that closed starts the grace of
// its brokers; it is no failure by itself.
func (c *Controller) SessionDown(now node.Now, id node.SessionID, reason string) {
	c.env.Closed(id)
	switch {
	case c.mesh.PeerDown(now.Mono, id, reason):
	case id&node.Dialled != 0:
		c.elections.DialDown(now, id, reason)
	default:
		c.brokers.BrokerSessionDown(now, id)
	}
}

// Receive takes a frame of a peer, or a request.
func (c *Controller) Receive(now node.Now, id node.SessionID, f *wire.Frame) {
	switch far, open := c.env.Far[id]; {
	case !open || c.env.Exit != nil:
	case far.Link != wire.Remoting:
		if err := c.raft.PeerFrame(now, id, f); err != nil {
			c.env.Emit(event.Event{Kind: event.FrameRejected, Text: err.Error()})
			c.env.HangUp(id)
		}
	case !f.Head.Response():
		c.env.News()
		c.dispatch(now, id, f)
	}
}

// settleLeader does the leader's duties on the applied state and reports whether
// that gave raft something to do.
func (c *Controller) settleLeader(now node.Now) bool {
	if !c.raft.Leads() || c.env.Exit != nil {
		return false
	}
	acted := c.raft.SettleReads(now)
	if !c.raft.Ready() || c.env.Stopping || !c.elections.ScanDue(now.Mono) {
		return acted
	}
	acted = c.settleLevels(now) || acted
	acted = c.raft.SettleDoubt(now) || acted
	acted = c.elections.SettleElections(now) || acted
	acted = c.raft.SettleControllers(now) || acted
	c.elections.SettleNotices(now)
	c.elections.Rest(c.elections.Calm() && c.raft.MembersCalm() && !c.raft.InDoubt())
	return acted
}

// checkCalm asserts that nothing was passed over: a look in calm finds nothing to do.
func (c *Controller) checkCalm() {
	if !c.env.Out.Empty() {
		return
	}
	now := node.Now{Mono: c.env.Settled}
	c.mesh.CheckMet(now)
	if !c.elections.Resting(now.Mono) || !c.raft.Ready() || c.env.Stopping {
		return
	}
	acted := c.elections.SettleElections(now) || c.raft.SettleControllers(now)
	c.elections.SettleNotices(now)
	invariant.That(!acted && c.elections.Calm() && c.raft.MembersCalm() && c.env.Out.Empty(), "a group or a controller waits for a calm leader")
}
