package replication

import (
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
)

// SettleConfirm moves the master's confirm offset, which bounds what consumers see.
//
// It is the least end that every member of the effective set has
// acknowledged in this epoch, its own included; a member without a session that
// counts holds it where it is. It does not move at all while the committed set is
// below the floor: only so may members removed below it stay electable (P6). It
// passes the epoch's start by acknowledgements of this epoch alone, because no
// other exist: every change of epoch closed the sessions (P7).
func (qm *Quorum) SettleConfirm() {
	s := &qm.set
	frozen := len(s.Committed) < qm.authority.Floor()
	if frozen != s.frozen {
		qm.noteFrozen(frozen)
	}
	if frozen {
		return
	}
	end, _ := qm.log.Local()
	for _, id := range s.effective {
		if id != qm.store.BrokerID() {
			end = min(end, s.ackOf(id))
		}
	}
	invariant.That(end <= qm.log.End(), "%d was acknowledged of a log that ends at %d", end, qm.log.End())
	if qm.audit != nil {
		qm.auditConfirm(end)
	}
	qm.log.ConfirmTo(end)
	if !s.reached && qm.log.Confirm() >= qm.role.Start() {
		s.reached = true
		qm.env.Emit(event.Event{Kind: event.Proven, Broker: qm.store.BrokerID(), Epoch: qm.role.Epoch(), Off: qm.log.Confirm()})
	}
}

// noteFrozen reports that confirm stands still, or moves again.
func (qm *Quorum) noteFrozen(frozen bool) {
	s := &qm.set
	s.frozen = frozen
	e := event.Event{Kind: event.ConfirmThawed, Broker: qm.store.BrokerID(), Epoch: qm.role.Epoch(), Off: qm.log.Confirm(), Set: s.Committed}
	if frozen {
		e.Kind, e.Count = event.ConfirmFrozen, s.thaws
	} else {
		s.thaws++
	}
	qm.env.Emit(e)
}

// ackOf is the end a broker has acknowledged on a session that counts, or -1.
func (s *syncSet) ackOf(id ha.BrokerID) ha.LogOffset {
	for i := range s.acks {
		if s.acks[i].Broker == id {
			return s.acks[i].Offset
		}
	}
	return -1
}
