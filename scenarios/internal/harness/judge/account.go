package judge

import (
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// Loss is what faults take from a node, in the terms of the fault model (docs/fault-model.md).
type Loss uint8

// The losses, from the least to the greatest.
const (
	NoLoss     Loss = iota
	ClaimLoss       // nothing, but its store cannot tell: it has ended with acknowledgements in its page cache, or has a torn write
	RecordLoss      // some records in the middle of its log
	DiskLoss        // acknowledged bytes, and its store shows it
	Untraced        // the same without a trace
	ForGood         // the node itself
)

// account is what the injected faults have done to one node's store. Judges and generators both start from
// here, never from what the node says of itself.
type account struct {
	loss      Loss  // the greatest since it was last forgiven
	since     int64 // when a loss began that only its peers can show; 0 without one
	restarted bool  // since that loss, if it needs a start to notice
	proposed  bool  // for the set, since that loss
	rejoined  bool  // a set with it has been committed since then

	led     bool // in this life, so with ASYNC_FLUSH its acknowledgements rest on its page cache
	damaged bool // its bytes may differ from what was written in ways that no scar shows, until the disk is replaced
	emptied bool // its disk was replaced or rolled back at some time
	outrun  bool // retention has passed it, until it has healed
	struck  bool // a fault has left scars at some time
	scars   Scars
}

func (t *Truth) accountOf(node string) *account {
	if t.accounts[node] == nil {
		t.accounts[node] = &account{}
	}
	return t.accounts[node]
}

// LossOf is what a fault would take from a node now.
func (t *Truth) LossOf(f *sim.Fault, node string) Loss {
	armed := f.When.DiskStep > 0 && f.Fired == 0 // the node may lead when that step comes
	cached := t.countsCache(node) || t.setup.Lossy() && armed
	switch {
	case !setup.IsBroker(node) && f.Kind.Destructive():
		return DiskLoss
	case !setup.IsBroker(node):
		return NoLoss
	case f.Kind == sim.DiskLies, f.Kind == sim.PowerLoss && t.liars[node]:
		return Untraced
	case t.setup.Strict && (f.Kind == sim.DiskRot || f.Kind == sim.DiskBad):
		return RecordLoss
	case f.Kind.Destructive(), f.Kind == sim.PowerLoss && cached:
		return DiskLoss
	case cached && (f.Kind == sim.CrashExit || f.Kind == sim.CrashSilent), Tears(f):
		return ClaimLoss
	}
	return NoLoss
}

// Tears reports whether a fault may leave any parts of an unsynced write, which can look like damage.
func Tears(f *sim.Fault) bool { return f.Kind == sim.PowerLoss && f.Arg >= 0 }

// countsCache reports whether acknowledgements may rest on a broker's page cache.
func (t *Truth) countsCache(node string) bool {
	if !t.setup.Lossy() || !setup.IsBroker(node) {
		return false
	}
	return t.setup.Class == ha.ClassReceived || t.accountOf(node).led || t.Refresh(setup.GroupOf(node)).Master == t.ID(node)
}

// lose enters a loss.
func (t *Truth) lose(node string, l Loss) {
	if l == NoLoss {
		return
	}
	a := t.accountOf(node)
	a.restarted = l == RecordLoss && (a.restarted || a.loss == NoLoss)
	a.loss, a.proposed, a.rejoined = max(a.loss, l), false, false
	if t.NeedsWitnesses(node, l) && a.since == 0 {
		a.since = t.now()
	}
}

// NeedsWitnesses reports whether a node gets over a loss only if its peers answer in time.
func (t *Truth) NeedsWitnesses(node string, l Loss) bool {
	return l == Untraced || l == RecordLoss && t.mode == broker.ModeClassic && setup.NodeNumber(node) == 1
}

// noteFault enters a fault that is about to strike. A kind that is not listed counts as damage.
func (t *Truth) noteFault(f *sim.Fault) {
	for _, n := range f.Nodes {
		switch a := t.accountOf(n); f.Kind {
		case sim.Start, sim.Pause, sim.Suspend, sim.SlowCPU, sim.DiskSlow, sim.DiskStall, sim.DiskFull, sim.WallStep, sim.ClockDrift, sim.ClockFreeze:
		case sim.Stop, sim.CrashExit, sim.CrashSilent, sim.PowerLoss:
			t.lose(n, t.LossOf(f, n))
		case sim.WipeDisk:
			t.emptied(n)
		case sim.DiskLies: // it takes nothing before the power fails
			if a.damaged = a.damaged || !t.setup.Strict; a.since == 0 {
				a.since = t.now()
			}
		default:
			t.lose(n, t.LossOf(f, n))
			if t.keepsScars(f, n) {
				a.struck, t.unscarred[n] = true, t.disk(n).Clone()
			} else {
				a.damaged, t.diskFaults = true, append(t.diskFaults, f)
			}
		}
	}
}

// emptied notes a disk that was replaced. Faults that last go on to strike the new one.
func (t *Truth) emptied(node string) {
	a := t.accountOf(node)
	a.damaged = slices.ContainsFunc(t.diskFaults, func(f *sim.Fault) bool { return f.Kind.Lasts() && !f.Ended && slices.Contains(f.Nodes, node) })
	a.emptied, a.scars = true, nil
	t.lose(node, DiskLoss)
}

// noteLife enters an end that was no clean stop, such as a stop on a full disk.
func (t *Truth) noteLife(l sim.LifeChange) {
	switch a := t.accountOf(l.Node); l.Phase {
	case sim.Up:
		a.restarted = true
	case sim.Down:
		full := slices.ContainsFunc(t.spells, func(s spell) bool {
			return s.fault != nil && s.fault.Kind == sim.DiskFull && s.until >= t.now() && slices.Contains(s.nodes, l.Node)
		})
		if (l.Code != node.ExitClean || full) && t.countsCache(l.Node) {
			t.lose(l.Node, ClaimLoss)
		}
		a.led = false
	case sim.Booting, sim.Refused:
	}
}

// noteRebuild enters a slave that empties its store, if retention can explain that. All that it held has expired, so it loses nothing.
func (t *Truth) noteRebuild(e event.Event) {
	if a := t.accountOf(e.Node); t.setup.Reserved > 0 && t.Expired(e.Group) > 0 {
		a.outrun, a.proposed, a.rejoined = true, false, false
	}
}

// Outrun reports whether retention has passed a slave, and it has not healed since.
func (t *Truth) Outrun(node string) bool { return t.accountOf(node).outrun }

// EndOutrun notes that such a slave has healed, if a set has taken it back.
func (t *Truth) EndOutrun(node string) {
	a := t.accountOf(node)
	a.outrun = a.outrun && !a.rejoined
}

// Counted is the loss of a node that has not been forgiven, and since when it has needed witnesses, or 0.
func (t *Truth) Counted(node string) (l Loss, since int64) {
	a := t.accountOf(node)
	if t.liars[node] {
		return Untraced, a.since
	}
	return a.loss, a.since
}

// Lies reports whether a node's disk holds writes that it only claims to have synced.
func (t *Truth) Lies(node string) bool { return t.liars[node] }

// Whole reports whether a node has started since its loss, and its disk has no scar and tells no lie.
func (t *Truth) Whole(node string) bool {
	return t.accountOf(node).restarted && !t.liars[node] && len(t.ScarsOf(node)) == 0
}

// Rejoined reports whether a set with a node has been committed since its last loss, or it has been elected in this life.
func (t *Truth) Rejoined(node string) bool {
	a := t.accountOf(node)
	return a.rejoined || a.led
}

// Forgive ends a node's loss: its group has healed from it. A controller has a new store by then.
func (t *Truth) Forgive(node string) {
	a := t.accountOf(node)
	a.loss, a.since, a.rejoined = NoLoss, 0, true
	if !setup.IsBroker(node) && a.damaged {
		a.damaged, a.emptied = false, true
	}
}

// Restored notes that a node's disk is now an older copy of itself.
func (j *Judge) Restored(node string) { j.truth.lose(node, Untraced) }

// DamageRestored notes that this copy was taken of a damaged disk.
func (j *Judge) DamageRestored(node string) {
	j.truth.accountOf(node).damaged = true
	j.Ledger.DamageRestored(setup.GroupOf(node), j.truth.ID(node))
}

// Damaged reports whether a fault may have changed or hidden bytes on a node's present disk, and the truth cannot tell what they were.
func (j *Judge) Damaged(node string) bool { return j.truth.accountOf(node).damaged }

// Emptied reports whether a node's disk was ever replaced or rolled back.
func (j *Judge) Emptied(node string) bool { return j.truth.accountOf(node).emptied }

// Scarred reports whether a fault has ever destroyed bytes of a node that the truth has kept.
func (j *Judge) Scarred(node string) bool { return j.truth.accountOf(node).struck }

// AtRisk reports whether faults explain why a member's store would not count as intact.
func (t *Truth) AtRisk(node string) bool {
	a := t.accountOf(node)
	return node == "" || a.damaged || a.rejoining() || len(a.scars) > 0
}

func (a *account) rejoining() bool { return (a.loss > NoLoss || a.outrun) && !a.rejoined }
