package authority

import (
	"fmt"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/wire"
	"lockstep/storage"
)

// View is the controllers' record of this group as far as this broker knows: it
// comes with answers to register, elect, poll and alter, and with notices. Any one
// of them alone is enough to converge.
type View struct {
	epoch      ha.MasterEpoch
	SetEpoch   ha.SetEpoch
	Set        ha.IDs
	Master     ha.BrokerID
	MasterAddr string
	MasterHA   string
	store      ha.StoreID // of the master; "" from a Java controller
	boot       ha.Boot
	MinInSync  int32
	Floor      ha.LogOffset
	unclean    bool
	Members    wire.Members
	Retained   ha.IDs
	Level      feature.Level
	heard      bool // anything was heard in this life

	PolicyWanted bool // see policyOutdated
	ReplicaLease bool // the set prolongs the lease (P27)
	mayBeDeposed bool // its master must not act on it (P28)
}

// ViewOf puts an answer's fields together. An answer without a master has id 0 or
// none, because a null id is absent on the wire and real ids start at 1.
func ViewOf(master ha.BrokerID, addr string, epoch ha.MasterEpoch, set wire.SyncStateSetBody, m wire.MasterView) View {
	if master <= 0 || addr == "" {
		master, addr = ha.NoBroker, ""
	}
	return View{
		epoch: epoch, SetEpoch: set.SyncStateSetEpoch, Set: ha.NewIDs(set.SyncStateSet...),
		Master: master, MasterAddr: addr, MasterHA: m.HAAddress, store: m.Store, boot: m.Boot,
		MinInSync: m.MinInSync, Floor: m.Floor, unclean: m.Unclean, Members: m.Members, Retained: m.Retained, heard: true,
		Level: m.GroupLevel, PolicyWanted: m.PolicyWanted, ReplicaLease: m.ReplicaLease, mayBeDeposed: m.MayBeDeposed,
	}
}

// isLife reports whether the record speaks of this very life of the store. A Java
// controller names no life, so any is meant.
func (v *View) isLife(id storage.Identity) bool {
	return v.store == "" || v.store == id.Store && v.boot == id.Boot
}

// believe takes a record of the group into account. A lower epoch is ignored (late,
// or from a controller that lost its state: registration will raise it, P17). An
// equal epoch with another master is impossible and changes nothing.
func (au *Authority) believe(v View) {
	old := &au.view
	switch {
	case v.epoch <= 0 || v.epoch < au.store.Highest():
		return
	case v.mayBeDeposed && v.Master == au.store.BrokerID():
		return // a later answer brings the same record
	case v.disputes(old):
		au.env.Emit(event.Event{Kind: event.RequestRefused, Epoch: v.epoch, Broker: v.Master,
			Text: fmt.Sprintf("epoch %d names master %d after master %d: ignored", v.epoch, v.Master, old.Master)})
		return
	case v.epoch == old.epoch && v.SetEpoch < old.SetEpoch:
		return // overtaken on its way
	}
	if v.epoch == old.epoch && v.Master == ha.NoBroker {
		// Same term, "no live master": what the master is stays known.
		v.Master, v.MasterAddr, v.MasterHA, v.store, v.boot = old.Master, old.MasterAddr, old.MasterHA, old.store, old.boot
	}
	if len(v.Members) == 0 {
		v.Members = old.Members
	}
	*old = v
	au.store.SeeEpoch(v.epoch)
	if v.epoch == au.role.Epoch() && au.role.Serving() {
		au.quorum.AdoptSet(v.Set, v.SetEpoch)
	}
	au.checkSuperseded()
}

// checkSuperseded fences a process whose store runs elsewhere with a higher boot:
// a copied disk, or two processes on one identity (P18).
func (au *Authority) checkSuperseded() {
	m, ok := au.view.Members.Find(au.store.BrokerID())
	if ok && au.link.reg.registered && m.Store == au.store.ID().Store && m.Boot > au.store.ID().Boot && au.superseded == "" {
		au.superseded = fmt.Sprintf("broker %d of store %s runs elsewhere as boot %d, this is boot %d: the store was copied; move storePathRootDir away and start empty, or stop the other broker first",
			m.Broker, m.Store, m.Boot, au.store.ID().Boot)
		au.LoseRole(au.superseded)
	}
}
