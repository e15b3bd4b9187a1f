package operations

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
)

const (
	newAddress   harness.Variant = "new-address"
	newDisk      harness.Variant = "new-disk"
	sameIdentity harness.Variant = "same-identity"
	rebuilt      harness.Variant = "rebuild"
)

// moved says that brokers which start from now on have other ports.
type moved struct{ atomic.Bool }

var (
	replacementLeads = clause("the replacement can lead", "it catches up and becomes the master in a switchover, and the group has three members")
	removalGuarded   = clause("a member of the set is not removed", "removing a broker that may hold acknowledged messages is refused")
	oneOwner         = clause("an identity has one owner", "an empty store with a live broker's identity file is told why it cannot have that id, and joins under a new one")
	leavesFirst      = clause("a rebuild leaves the set first", "the slave deletes its log only once it is outside the SyncStateSet, and keeps its id")
)

var _ = harness.Register(theme, procedure(replace, func(s *harness.Setup) {
	controllers := s.Controllers // any number will do
	allInSync(s)
	s.Controllers = controllers
}, harness.Drill{
	ID: "D4", Name: "replace", Brief: "An operator replaces a slave",
	Economy:  harness.Frugal,
	Story:    "A slave returns at a new address, with a new disk, or with another broker's identity, or it is rebuilt. The operator removes the id that is left over and moves the master to the replacement.",
	Variants: []harness.Variant{newAddress, newDisk, sameIdentity, rebuilt},
	Broker: func(r *harness.Run, l sim.Life, o *broker.Options) {
		if harness.State[moved](r).Load() {
			o.Address, o.HAAddress = harness.Addr(l.Node, harness.BrokerPort+10), harness.Addr(l.Node, harness.HAPort+10)
			o.Listen, o.HAListen = o.Address, o.HAAddress
		}
	},
	Assertions: []harness.Assertion{replacementLeads, removalGuarded, oneOwner, leavesFirst, needsAccept, audited, lossless, steps.AllRejoin},
}))

func removal(id ha.BrokerID) wire.Frame {
	return wire.NewRequest(wire.ReqCleanBrokerData, 0, wire.CleanBrokerDataRequest{BrokerName: group, IDs: fmt.Sprint(id), Living: true, Consent: login}, nil)
}

func replace(o *operator) {
	// The judges take the first node with an id for its owner.
	other, slave := slices.Min(o.slaves()), slices.Max(o.slaves())
	id := o.IDOf(slave)
	f := o.ask(o.leader(), removal(id))
	o.expect(removalGuarded, f.Head.Code == wire.CodeInvalidCleanBrokerData, fmt.Sprint("code ", f.Head.Code))
	switch o.Setup.Variant {
	case newAddress:
		harness.State[moved](o.Run).Store(true)
		o.restart(slave)
	case rebuilt:
		rebuild(o, slave)
	case sameIdentity, newDisk:
		if o.Setup.Is(sameIdentity) {
			impersonate(o, slave, other)
		} else {
			o.ReplaceDisk(slave)
		}
		o.do(fmt.Sprint("removes broker ", id), removal(id))
		o.expectAudit("replica remove", login)
	}
	o.wait(time.Second)
	o.awaitHealthy()
	o.do("moves the master to "+slave, o.aboutReplica(wire.ReqSwitchMaster, slave, login))
	o.wait(time.Second)
	o.awaitHealthy()
	members := len(o.Truth.Refresh(group).Members)
	o.expect(replacementLeads, o.One("@master/a") == slave && members == 3, fmt.Sprintf("%s leads %d members", o.One("@master/a"), members))
}

func impersonate(o *operator, slave, owner string) {
	image, err := harness.EmptyBut(o.Disk(owner), storage.NameIdentity)
	if err != nil {
		o.Fail("plan", "stale", "copy the identity of %s: %v", owner, err)
		return
	}
	o.strike(sim.WipeDisk, time.Second, slave)
	o.Disk(slave).Restore(image)
	id := o.IDOf(owner)
	joined := o.eventually(func() bool { return o.IDOf(slave) != id && o.Truth.Refresh(group).Set.Has(o.IDOf(slave)) })
	_, told := o.Judge.First(event.RegisterRefused, func(e event.Event) bool { return e.Node == slave && e.Broker == id })
	o.expect(oneOwner, joined && told && o.Truth.Refresh(group).Set.Has(id), slave+" says: "+steps.Complaints(o.Run, slave))
}

func rebuild(o *operator, slave string) {
	id, emptied := o.IDOf(slave), false
	o.On(event.Truncated, func(e event.Event) bool { return e.Node == slave }, func(e event.Event) {
		emptied = true
		o.expect(leavesFirst, e.Off == 0 && !o.Truth.Refresh(group).Set.Has(id), "it truncates as a member of the set")
		o.Lost(slave, "a rebuild empties")
	})
	// The master does not see the slave leave, and drops it only for its lag.
	o.Sever(sim.Cut, 6*time.Second, o.Resolve("@master/a"), []string{slave})
	o.doLossy("replica rebuild", o.leader, func(k wire.Consent) wire.Frame { return o.aboutReplica(wire.ReqRebuildReplica, slave, k) })
	o.await("the log of "+slave+" to be deleted", func() bool { return emptied })
	o.expect(leavesFirst, o.IDOf(slave) == id, "its id has changed")
}
