package maelstrom

import (
	"crypto/rand"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/node/controller"
	"lockstep/storage"
	"lockstep/storage/raftstore"
)

// Maelstrom cuts the network before all nodes have met. It also gives every node the same
// list and never wipes a disk. So each node derives the first membership by itself, and
// any connected majority can elect a leader.

// foundingStore is the identity of a controller's first store.
func foundingStore(controllerID string) ha.StoreID { return ha.StoreID(group + "-" + controllerID) }

// newControllerStore is the identity that the controller's store gets if it is created now.
// It is created before the broker's. If only that one exists, the controller has lost its
// votes and must not pass for the founding member.
func (h *Host) newControllerStore() ha.StoreID {
	if h.dir.has(brokerFolder) {
		return ha.StoreID(rand.Text())
	}
	return foundingStore(controllerID(h.index))
}

// newController returns the controller of a store, and writes the first membership into
// a founding store that is still empty.
func newController(o controller.Options, store raftstore.Store, rec raftstore.Recovered) (*controller.Controller, error) {
	if rec.Empty() && rec.Identity.Store == foundingStore(o.SelfID) {
		first := controller.Bootstrap(group, o.Peers, foundingStore)
		if err := storage.Do(store, storage.Op{Kind: storage.OpRaft, Raft: first}).Err; err != nil {
			return nil, fmt.Errorf("write the first membership: %w", err)
		}
		rec.Hard, rec.Snapshot = *first.Hard, first.Snapshot
	}
	return controller.New(o, rec)
}
