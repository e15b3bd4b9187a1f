package checker

import (
	"lockstep/internal/event"
	"lockstep/internal/ha"
)

// overlap is an epoch that an early election ended. Its master may run on beside its
// successor, but the successor must hold everything that it acknowledges (P22).
type overlap struct {
	epoch     ha.MasterEpoch
	successor ha.EpochStart // zero until a later epoch has begun
}

func (g *groupFacts) overlap(epoch ha.MasterEpoch) *overlap {
	for i := range g.overlaps {
		if g.overlaps[i].epoch == epoch {
			return &g.overlaps[i]
		}
	}
	return nil
}

func (v *Invariants) electedEarly(e event.Event) {
	if g := v.group(e.Group); v.AllInSync && g.overlap(e.Epoch) == nil {
		g.overlaps = append(g.overlaps, overlap{epoch: e.Epoch})
	}
}

// succeed notes where a new master's log stops following its predecessors'.
func (g *groupFacts) succeed(barrier event.Event) {
	for i := range g.overlaps {
		if o := &g.overlaps[i]; o.epoch < barrier.Epoch && o.successor.Epoch == 0 {
			o.successor = ha.EpochStart{Epoch: barrier.Epoch, Start: barrier.Off}
		}
	}
}

// AcknowledgedAt is Acknowledged for a record at a known offset. The Ledger checks what was
// acknowledged before a promotion; this checks what a deposed master acknowledges after it.
func (v *Invariants) AcknowledgedAt(node, group string, epoch ha.MasterEpoch, log ha.LogOffset, at int64) {
	v.Acknowledged(node, group, epoch, at)
	if o := v.group(group).overlap(epoch); o != nil && o.successor.Epoch != 0 && log >= o.successor.Start {
		v.fail(event.Event{At: at}, "successor-lacks", "%s acknowledges offset %d in epoch %d of %s, epoch %d began at %d",
			node, log, epoch, group, o.successor.Epoch, o.successor.Start)
	}
}
