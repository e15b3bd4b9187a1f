package repair

import (
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/wire"
)

// A broker whose recovery waits cannot register. It tells the controllers how long its log is, so
// that they give it time before they elect a shorter one (P25).

// announcePause is the time between two announcements. The controllers believe one for longer.
const announcePause = 2 * time.Second

// announcer makes the announcements of the present recovery.
type announcer struct {
	*replica

	next node.Time
	open []string // controllers that have not answered yet
}

func (a *announcer) deadline() node.Time {
	if !a.atHole() || a.o.Mode != config.ModeController || a.unstarted().Identity.Broker <= 0 {
		return node.Never
	}
	return a.next
}

func (a *announcer) settle() {
	if a.env.Now.Mono < a.deadline() {
		return
	}
	r := a.unstarted()
	a.next = a.env.Now.Mono.Add(announcePause)
	h := wire.BrokerHeartbeat{ClusterName: a.o.BrokerClusterName, BrokerName: a.o.BrokerName, BrokerAddr: a.o.Address, BrokerID: r.Identity.Broker, Repairing: true}
	h.Store, h.Ready, h.LastEpoch, h.Durable, h.Log = r.Identity.Store, wire.ReadyNo, r.Epochs.Last().Epoch, r.End, r.Log
	for _, addr := range a.o.ControllerAddr {
		if slices.Contains(a.open, addr) {
			continue
		}
		a.open = append(a.open, addr)
		a.calls.start(addr, wire.NewRequest(wire.ReqBrokerHeartbeat, 0, h, nil), func(*wire.Frame) {
			a.open = slices.DeleteFunc(a.open, func(open string) bool { return open == addr })
		})
	}
}
