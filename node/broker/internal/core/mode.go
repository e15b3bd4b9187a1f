package core

import (
	"fmt"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/health"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
	"lockstep/storage"
)

// mode decides the role, replicates the log and acknowledges writes. All modes share the
// commit log, the routes and the request handlers, none of which knows the mode.
type mode interface {
	connect() wiring
	open(r storage.Recovered) error // after the shared parts are open
	listeners() []node.Listener     // besides the remoting port
	handlers() []handler            // its rows of the dispatch table

	// Facts that no shared part owns.
	sessionUp(s node.SessionID, p node.Peer) (wanted bool)
	receive(s node.SessionID, f *wire.Frame)
	sessionDown(s node.SessionID, reason string) // env still knows the session's kind
	diskDone(r *storage.Result)
	stop()
	sendStored() // a step may store many

	// Steps of Broker.settle, in order.
	settleAuthority()   // role, confirm offset and answers, before new requests are appended
	settleBatch()       // the records of this turn are appended and not yet written
	settleReplication() // what goes to other replicas
	settleUplinks()     // only on news or at uplinksDue
	settleOutcome()     // writability and exit

	handingOver() bool          // a healthy master refuses writes because it passes its role on
	gaveWay() bool              // the role of master that has just ended was given up on purpose
	hasWritableSuccessor() bool // the other members could take sends without this master
	deadline() node.Time
	uplinksDue() node.Time
	conditions() []node.Condition
	status() modeStatus
	report(now node.Time) health.Master // only while it serves as master

	// The mode's share of invariants.go.
	check()
	beginAudit()
	auditStep(deadline node.Time)
}

// wiring is what the shared parts need of a mode.
type wiring struct {
	admitter  replog.Admitter
	awaiter   replog.Awaiter
	authority commitlog.Authority
	link      commitlog.Controllers
	master    commitlog.Master
	follower  follower
	raftTerm  func() ha.MasterEpoch // nil outside DLedger mode
}

// modeStatus is a mode's share of Status and of the gauges.
type modeStatus struct {
	set      ha.IDs
	setEpoch ha.SetEpoch
	writable bool
	sessions int
	lagBytes int64
	lagTime  time.Duration
}

// newMode returns the mode that the options select.
func (b *broker) newMode() (mode, error) {
	switch b.o.Mode {
	case config.ModeController:
		return controllerMode{masterSlave{b}}, nil
	case config.ModeClassic:
		return newClassicMode(b), nil
	case config.ModeDLedger:
		return &dledgerMode{b: b}, nil
	default:
		return nil, fmt.Errorf("broker options: this build has no %v mode", b.o.Mode)
	}
}
