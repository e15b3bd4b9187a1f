package replication

import (
	"fmt"
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// cannotJoin takes the master's word that no point joins the two logs (P19). If the slave holds
// nothing that it must keep, it starts again where the master's log begins. Otherwise it asks for
// an operator and goes on trying, because the master's retention may yet pass its log.
func (sl *Slave) cannotJoin(refusal *wire.Replica) {
	u := &sl.up
	switch {
	case !sl.outlived(refusal):
		if !u.askedForRebuild {
			sl.announceRebuild(refusal.Reason)
		}
		u.askedForRebuild = true
	case sl.log.Min() == sl.log.End():
		sl.log.WantOrigin(refusal.Min, "")
		u.next = sl.env.Now.Mono // at once: the master's retention does not wait for a slave it has not met
	default:
		sl.needRebuild(fmt.Sprintf("the master's log begins at %d, this one ends at %d and shares nothing with it", refusal.Min, sl.log.End()))
		u.origin, u.unaided = refusal.Min, true
	}
}

// lostTables begins a rebuild if a cut for an unclean epoch has taken the checkpoint on which this
// slave's retention relied (M3). The master has all that is left of the log.
func (sl *Slave) lostTables() bool {
	u, first := &sl.up, sl.log.Min()
	cut := slices.ContainsFunc(u.welcome.Epochs, func(e ha.EpochStart) bool { return e.Unclean && e.Start >= first })
	if !cut || first <= u.welcome.Min || sl.log.HoldsTables() {
		return false
	}
	origin, why := u.welcome.Min, fmt.Sprintf("after the cut for an unclean epoch, this log from %d on no longer tells the tables", first)
	sl.CloseUpstream(why)
	sl.needRebuild(why)
	u.origin, u.unaided = origin, true
	sl.env.Changed()
	return true
}

// outlived reports whether the master's retention has passed everything that this slave
// must keep. A tail beyond that may go only if it is unconfirmed and of the same log.
func (sl *Slave) outlived(refusal *wire.Replica) bool {
	if refusal.Min > sl.log.End() {
		return true
	}
	hasTail := refusal.Min > 0 && sl.log.Min() < sl.log.End()
	return hasTail && refusal.Log != "" && refusal.Log == sl.store.Lineage() && sl.GuardCut(refusal.Min, nil) == ""
}

// needRebuild stops following and says so, loudly: the log cannot be joined to the
// master's by cutting what it may cut.
func (sl *Slave) needRebuild(why string) {
	if sl.up.rebuild == "" {
		sl.announceRebuild(why)
	}
	sl.up.rebuild, sl.env.News = why, true
}

func (sl *Slave) announceRebuild(why string) {
	sl.env.Emit(event.Event{Kind: event.RebuildNeeded, Broker: sl.store.BrokerID(), Epoch: sl.role.Epoch(), Off: sl.log.End(), Text: why})
}
