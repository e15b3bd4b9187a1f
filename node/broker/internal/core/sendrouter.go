package core

import (
	"maps"
	"slices"

	"lockstep/node"
	"lockstep/node/broker/internal/overload"
	"lockstep/node/broker/internal/produce"
	"lockstep/node/broker/internal/role"
	"lockstep/node/broker/internal/sendqueue"
	"lockstep/node/internal/pause"
	"lockstep/node/internal/relay"
	"lockstep/node/wire"
)

// producers joins the two parts that serve sends, for the parts that ask both.
type producers struct {
	*produce.Service
	*sendqueue.Queue
}

func (b *broker) producers() producers { return producers{&b.produce, &b.sends} }

// sendRouter implements produce.Router and sendqueue.Router.
type sendRouter struct{ b *broker }

// Forward implements sendqueue.Router.
func (r sendRouter) Forward(s node.SessionID, f *wire.Frame) bool {
	return r.b.refusesOutdated(s, f) || r.b.divert(byMasterViaFollower, s, f)
}

// Forwarded implements sendqueue.Router.
func (r sendRouter) Forwarded() (owed, accepted overload.Bytes) {
	if r.b.forward.relay == nil {
		return 0, 0
	}
	open, done := r.b.forward.relay.SendBytes()
	return overload.Bytes(open), overload.Bytes(done)
}

// Forwards implements sendqueue.Router.
func (r sendRouter) Forwards(s node.SessionID, oneWay bool) bool {
	fw := &r.b.forward
	if oneWay {
		return fw.passesOn()
	}
	return fw.enabled() && fw.relays[s] == nil && (fw.role.Stop() == role.StopNot || fw.staysOn())
}

// Stored implements produce.Router.
func (r sendRouter) Stored() { r.b.mode.sendStored() }

// HandingOver implements sendqueue.Router.
func (r sendRouter) HandingOver() bool { return r.b.mode.handingOver() || r.b.forward.hasSuccessor }

// TakingOver implements sendqueue.Router.
func (r sendRouter) TakingOver() bool {
	return r.b.env.Now.Mono.Sub(r.b.forward.followedAt) < relay.DefaultConfig().Hold
}

// Stopping implements sendqueue.Router.
func (r sendRouter) Stopping() bool { return r.b.role.Stop() != role.StopNot }

// CopiesUnheard implements authority.SendQueue.
func (r sendRouter) CopiesUnheard() bool { return r.b.sends.CopiesUnheard() }

// Slow implements sendqueue.Router. A relay's connection is read on, so that it loses nothing when it leaves for
// another master, and does not take this broker for dead.
func (r sendRouter) Slow(s node.SessionID, on bool) {
	fw := &r.b.forward
	peer := fw.relays[s]
	fw.paused.Note(fw.env.Fx, s, pause.QueueFull, on && peer == nil)
	if !on {
		fw.late.Resumed(fw.env.Now.Mono, s)
	}
	if peer == nil {
		return
	}
	peer.slowed = on
	r.answerMarks(s)
}

// answerMarks lets a relay go on, unless something still slows it.
func (r sendRouter) answerMarks(s node.SessionID) {
	peer := r.b.forward.relays[s]
	if peer == nil || peer.slowed || peer.parked {
		return
	}
	for _, mark := range peer.withheld {
		r.b.env.ReplyOK(s, mark, nil)
	}
	peer.withheld = nil
}

// Strained implements authority.SendQueue.
func (r sendRouter) Strained() bool { return r.b.sends.Strained() }

// ExpectOverload implements authority.SendQueue.
func (r sendRouter) ExpectOverload() { r.b.sends.ExpectOverload() }

// BeforeHandOver stores the sends that would be lost. The relays that were slowed stay so, and keep their clients' further
// sends for the successor.
func (r sendRouter) BeforeHandOver() {
	fw := &r.b.forward
	for _, s := range slices.Sorted(maps.Keys(fw.relays)) { // tidy:allow the keys are sorted
		if peer := fw.relays[s]; peer.slowed && !peer.parked {
			peer.parked = true
			fw.parked = append(fw.parked, s)
		}
	}
	r.b.sends.BeforeHandOver()
}

// settle lets those relays go on if the hand-over has come to nothing. Otherwise they leave.
func (r sendRouter) settle() {
	fw := &r.b.forward
	if len(fw.parked) == 0 || r.b.replog.Admit(r.b.env.Now) != nil {
		return
	}
	for _, s := range fw.parked {
		if peer := fw.relays[s]; peer != nil {
			peer.parked = false
			r.answerMarks(s)
		}
	}
	fw.parked = nil
}

// maxWithheld is far more marks than a relay has open.
const maxWithheld = 256

// relayPeer is a proxy's or a former master's connection. It slows its client while its marks have no answers.
type relayPeer struct {
	slowed   bool
	parked   bool // until a hand-over ends
	withheld []*wire.Frame
}

// withholds keeps a hello that is a mark of a slowed connection, and reports whether it did.
func (p *relayPeer) withholds(hello *wire.Frame) bool {
	slows := p.slowed || p.parked
	if !slows || hello.Head.Opaque != relay.MarkOpaque || len(p.withheld) == maxWithheld {
		return false
	}
	p.withheld = append(p.withheld, hello.Detached())
	return true
}
