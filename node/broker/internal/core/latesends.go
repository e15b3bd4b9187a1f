package core

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/broker/internal/role"
	"lockstep/node/broker/internal/sendqueue"
	"lockstep/node/wire"
)

// This file applies the two rules of package latesend.

var (
	// refuseOutdated is no flow control, so a relay holds the send for its next connection.
	refuseOutdated = &replog.Refusal{Code: wire.CodeServiceNotAvailable,
		Remark: "service not available: this master was replaced while the connection was open, and will close it; send again"}
	// refuseOvertaken has a code that no relay repeats.
	refuseOvertaken = &replog.Refusal{Code: wire.CodeSystemError,
		Remark: "the send is not stored: later ones of its producer have overtaken it on a newer connection"}
)

// tenure is this process's latest time as master.
type tenure struct {
	serves  bool
	epoch   ha.MasterEpoch
	deposed bool // it has ended without a hand-over, and the next master is not known yet
}

// followTenure makes the connections outdated when a tenure ends without a hand-over. It does so again when the broker
// learns of its successor, because the fault may last until then.
func (b *broker) followTenure() {
	t, r, now := &b.tenure, &b.role, b.env.Now.Mono
	if t.serves && (!r.Serving() || r.Epoch() != t.epoch) {
		t.serves = false
		t.deposed = r.Stop() == role.StopNot && !b.mode.gaveWay()
		if t.deposed {
			b.late.Replaced(now)
		}
	}
	if t.deposed && r.Kind() != role.None {
		t.deposed = false
		if succeedsItself := r.Master() && r.Epoch() == t.epoch+1; succeedsItself {
			b.late.Reinstated()
		} else {
			b.late.Replaced(now)
		}
	}
	if r.Serving() {
		t.serves, t.epoch = true, r.Epoch()
	}
}

// refusesLate takes each frame of a client as it arrives. It refuses a late send, and reports whether it did.
func (b *broker) refusesLate(s node.SessionID, f *wire.Frame) bool {
	now := b.env.Now.Mono
	b.followTenure()
	b.late.Heard(now, s, &f.Head)
	if f.Head.Response() {
		return false
	}
	if b.refusesOutdated(s, f) {
		return true
	}
	if !wire.IsSend(f.Head.Code) || f.OneWaySend() || !b.late.MayCompete(now, s) {
		return false
	}
	topic, _ := b.metadata.Topic(f.SendTopic())
	if !topic.TakesMessageGroups() && !topic.Order {
		return false
	}
	if !b.late.Overtaken(now, s, f, b.forward.relays[s] != nil) || !b.mayDrop(f) {
		return false
	}
	b.produce.Refuse(s, f, refuseOvertaken)
	return true
}

// refusesOutdated refuses a send of an outdated connection, at its arrival or its turn, and reports whether it did.
func (b *broker) refusesOutdated(s node.SessionID, f *wire.Frame) bool {
	now, code := b.env.Now.Mono, f.Head.Code
	switch {
	case !b.late.Outdated(now, s):
	case wire.IsSend(code) && b.mayDrop(f):
		b.late.Refused(now, s)
		b.produce.Refuse(s, f, refuseOutdated)
		return true
	case wire.IsSend(code), code == wire.ReqSendBack, code == wire.ReqEndTransaction:
		b.late.Passed(now, s)
	}
	return false
}

// mayDrop reports a send that must rather fail than be stored late. If it may be one-way, only its topic's order justifies that.
func (b *broker) mayDrop(f *wire.Frame) bool {
	kind := b.produce.KindOf(f)
	if kind != sendqueue.Ambiguous {
		return kind == sendqueue.Awaited
	}
	topic, _ := b.metadata.Topic(f.SendTopic())
	return topic.IsFIFO() || topic.Order
}

// closeOutdated ends the long polls first, which Go and Java 4.9 clients would wait out on a closed socket.
func (b *broker) closeOutdated() {
	fw, now := &b.forward, b.env.Now.Mono
	for _, s := range b.late.TakeDue(now, fw.paused.Has) {
		if fw.relay != nil {
			fw.relay.EndPolls(now, s)
		}
		b.env.Close(s)
	}
}
