package consume

import (
	"lockstep/node"
	"lockstep/node/broker/internal/budget"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/peerstarts"
	"lockstep/node/wire"
)

// startWaits has the requests that wait while their group's start is open or not located (Q7).
type startWaits struct {
	byStart  map[metadata.OffsetKey][]func() // It has an entry for each question under way.
	members  map[memberKey]*memberQuestion   // in their first rounds
	kept     int64                           // bytes of those requests
	resuming bool                            // The request that is being served has waited.
}

// heldRequestBytes is what a request keeps while it waits, beside its header.
const heldRequestBytes = 512

// AskForStart implements position.Broker.
func (b trackedBroker) AskForStart(k metadata.OffsetKey) bool {
	cs := b.cs
	if !cs.peers.HasPeers() {
		return false
	}
	if _, asked := cs.starts.byStart[k]; !asked { // A question can outlast a role.
		cs.starts.byStart[k] = nil
		cs.peers.Find(k, func(found peerstarts.Found) { cs.closeStart(k, found) })
	}
	return true
}

func (cs *Service) closeStart(k metadata.OffsetKey, found peerstarts.Found) {
	waiting := cs.starts.byStart[k]
	delete(cs.starts.byStart, k)
	cs.positions.CloseStart(k, found.Elsewhere, found.Start)
	cs.metadata.StoreSubscriptions(cs.env.Now)
	for _, resume := range waiting {
		resume()
	}
}

// AdoptStart implements peerstarts.Consumers.
func (cs *Service) AdoptStart(k metadata.OffsetKey, start *metadata.Start) {
	cs.positions.AdoptStart(k, start)
	cs.metadata.StoreSubscriptions(cs.env.Now)
}

// PulledAt implements peerstarts.Consumers.
func (cs *Service) PulledAt(k metadata.OffsetKey) int64 { return cs.positions.PulledAt(k) }

// keep holds a request without its body. release calls resume unless the connection has ended. It is nil if the request was refused.
func (cs *Service) keep(s node.SessionID, f *wire.Frame, resume func(*wire.Frame)) (release func()) {
	if cs.env.Budget.Full(s) {
		cs.env.Reject(s, f, wire.CodeSystemBusy, budget.Busy)
		return nil
	}
	head := *f
	head.Body, head.Prepared = nil, nil
	held := head.Detached()
	kept := heldRequestBytes + held.HeaderBytes()
	cs.env.Budget.Keep(s, kept)
	cs.starts.kept += int64(kept)
	return func() {
		cs.env.Budget.Keep(s, -kept)
		cs.starts.kept -= int64(kept)
		if cs.env.KindOf(s) == env.SessionClient {
			resume(held)
		}
	}
}

// awaitStarts keeps a request until some open starts are closed.
func (cs *Service) awaitStarts(s node.SessionID, f *wire.Frame, starts []metadata.OffsetKey, resume func(*wire.Frame)) {
	release, open := cs.keep(s, f, resume), len(starts)
	if release == nil {
		return
	}
	closed := func() {
		open--
		if open == 0 {
			release()
		}
	}
	for _, k := range starts {
		k = k.Detached() // An assignment replaces the key too.
		cs.starts.byStart[k] = append(cs.starts.byStart[k], closed)
	}
}

// serveAfterStart carries out the verdict Await. The request passes all checks again, and a former master forwards it.
func (cs *Service) serveAfterStart(s node.SessionID, f *wire.Frame, k metadata.OffsetKey) {
	if _, open := cs.starts.byStart[k]; !open {
		cs.serveAfterSearch(s, f, k)
		return
	}
	cs.awaitStarts(s, f, []metadata.OffsetKey{k}, func(held *wire.Frame) {
		cs.starts.resuming = true
		cs.overview.ServeAgain(s, held)
		cs.starts.resuming = false
	})
}

// serveAfterSearch keeps a request until its group's start is located.
func (cs *Service) serveAfterSearch(s node.SessionID, f *wire.Frame, k metadata.OffsetKey) {
	var failure error
	release := cs.keep(s, f, func(held *wire.Frame) {
		if failure != nil {
			cs.env.Reject(s, held, wire.CodeSystemError, "find the consumer group's start in its queues: "+failure.Error())
			return
		}
		cs.overview.ServeAgain(s, held)
	})
	if release != nil {
		cs.metadata.SearchStart(k, func(err error) {
			failure = err
			release()
		})
	}
}
