package judge

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage"
)

// Loss is what faults take from a node, in the terms of the fault model.
type Loss = faultmodel.Loss

// account follows a node's loss from its fault until the fault model calls it healed.
type account struct {
	loss      Loss  // the greatest since it was last forgiven
	since     int64 // when a loss began that only its peers can show; 0 without one
	restarted bool  // since that loss, if it needs a start to notice
	proposed  bool  // for the set, since that loss
	rejoined  bool  // a set with it has been committed since then

	led       bool  // in this life, so with ASYNC_FLUSH its acknowledgements rest on its page cache
	outrun    bool  // retention has passed it, until it has healed
	followed  bool  // it has followed a master since retention passed it
	diskSince int64 // from when on it has had its present disk; 0 for its first

	interruptedIn []ha.MasterEpoch // the epochs that its empty log had inherited; see CopyInterrupted
}

func (t *Truth) accountOf(node string) *account {
	if t.accounts[node] == nil {
		t.accounts[node] = &account{}
	}
	return t.accounts[node]
}

// LossOf is what a fault would take from a node now.
func (t *Truth) LossOf(f *sim.Fault, node string) Loss {
	switch {
	case setup.IsBroker(node):
		return faultmodel.LossOf(t.mode, f, ExposureOf(t, node))
	case f.Kind.Destructive():
		return faultmodel.DiskLoss
	}
	return faultmodel.NoLoss
}

// ExposureOf is what decides how much a fault takes from a broker.
func ExposureOf(t *Truth, node string) faultmodel.Exposure {
	return faultmodel.Exposure{Cached: t.countsCache(node), MayCache: t.setup.Lossy(), Lies: t.Lies(node)}
}

// countsCache reports whether acknowledgements may rest on a broker's page cache.
func (t *Truth) countsCache(node string) bool {
	if !t.setup.Lossy() || !setup.IsBroker(node) {
		return false
	}
	return t.setup.Class == ha.ClassReceived || t.accountOf(node).led || t.Refresh(setup.GroupOf(node)).Master == t.ID(node)
}

// lose enters a loss.
func (t *Truth) lose(node string, l Loss) {
	if l == faultmodel.NoLoss {
		return
	}
	a := t.accountOf(node)
	a.restarted = l == faultmodel.RecordLoss && (a.restarted || a.loss == faultmodel.NoLoss)
	// A damaged record starts no new incarnation, so no second join would follow the one after a rollback.
	keepsJoin := l == faultmodel.RecordLoss && a.loss == faultmodel.Untraced
	if !keepsJoin {
		a.proposed, a.rejoined = false, false
	}
	a.loss = max(a.loss, l)
	if t.NeedsWitnesses(node, l) && a.since == 0 {
		a.since = t.now()
	}
}

// NeedsWitnesses reports whether a node gets over a loss only if its peers answer in time.
func (t *Truth) NeedsWitnesses(node string, l Loss) bool {
	return faultmodel.NeedsWitnesses(t.mode, setup.NodeNumber(node) == 1, l)
}

// noteLife enters an end that was no clean stop, such as a stop on a full disk.
func (t *Truth) noteLife(l sim.LifeChange) {
	switch a := t.accountOf(l.Node); l.Phase {
	case sim.Up:
		a.restarted = true
	case sim.Down:
		full := t.faults.Suffered(l.Node, faultmodel.FillsDisk, t.now())
		if (l.Code != node.ExitClean || full) && t.countsCache(l.Node) {
			t.lose(l.Node, faultmodel.ClaimLoss)
		}
		a.led = false
		if _, doubts := t.disk(l.Node).DurableSize(storage.NameBrokenClaim); !doubts {
			a.interruptedIn = nil // the reason lasts as long as the doubt that it has caused
		}
	case sim.Booting, sim.Refused:
	}
}

// noteRebuild enters a slave that empties its store, if retention can explain that. All that it held has expired, so it loses nothing.
func (t *Truth) noteRebuild(e event.Event) {
	if a := t.accountOf(e.Node); t.setup.Reserved > 0 && t.Expired(e.Group) > 0 {
		a.outrun = true
		a.followed, a.proposed, a.rejoined = false, false, false
	}
}

// noteStart enters a broker that starts with an inherited epoch and no record. In DLedger mode the vote file
// tells such a log from a lost one.
func (t *Truth) noteStart(e event.Event) {
	if !setup.IsBroker(e.Node) || t.mode == broker.ModeDLedger || e.Epoch == 0 || e.Off == 0 {
		return
	}
	// Listing the segments could use up an injected fault.
	lastFile, _ := t.place(e.Off - 1)
	if _, hasRecords := t.disk(e.Node).DurableSize(lastFile); !hasRecords {
		a := t.accountOf(e.Node)
		a.interruptedIn = append(a.interruptedIn, e.Epoch)
	}
}

// CopyInterrupted reports whether a broker's doubt has this cause: it has restarted after it moved its empty log to
// where its source begins, and before it stored a record. Its files look as if it had lost its first records, so it
// must doubt them. That explains no other doubt.
func CopyInterrupted(t *Truth, doubt event.Event) bool {
	return slices.ContainsFunc(t.accountOf(doubt.Node).interruptedIn, func(inherited ha.MasterEpoch) bool {
		return strings.HasPrefix(doubt.Text, fmt.Sprintf("the log is empty, and was not in epoch %d:", inherited))
	})
}

// Outrun reports whether retention has passed a slave, and it has not healed since.
func (t *Truth) Outrun(node string) bool { return t.accountOf(node).outrun }

// EndOutrun notes that such a slave is ready and has no doubt. It has healed if its group has taken it back.
func (t *Truth) EndOutrun(node string) {
	a := t.accountOf(node)
	switch t.mode {
	case broker.ModeClassic: // a slave is ready even before it has emptied its store
		a.outrun = a.outrun && !a.followed
	case broker.ModeDLedger: // a member is not ready until it has caught up
		a.outrun = false
	default:
		a.outrun = a.outrun && !a.rejoined
	}
}

// Counted is the loss of a node that has not been forgiven, and since when it has needed witnesses, or 0.
func (t *Truth) Counted(node string) (l Loss, since int64) {
	a := t.accountOf(node)
	if t.Lies(node) {
		return faultmodel.Untraced, a.since
	}
	return a.loss, a.since
}

// Lies reports whether a broker's disk ignores syncs, or holds writes that it only claims to have synced.
func (t *Truth) Lies(node string) bool {
	return t.faults.Suffers(node, faultmodel.IgnoresSyncs) || t.disk(node).Lied()
}

// Whole reports whether a node has started since its loss, and its disk has no scar and tells no lie.
func (t *Truth) Whole(node string) bool {
	return t.accountOf(node).restarted && !t.Lies(node) && len(Written(t).Scars(node)) == 0
}

// Rejoined reports whether a set with a node has been committed since its last loss, or it has been elected in this life.
func (t *Truth) Rejoined(node string) bool {
	a := t.accountOf(node)
	return a.rejoined || a.led
}

// Forgive ends a node's loss: its group has healed from it. A controller has a new store by then.
func (t *Truth) Forgive(node string) {
	a := t.accountOf(node)
	a.loss, a.since, a.rejoined = faultmodel.NoLoss, 0, true
	if !setup.IsBroker(node) {
		a.diskSince = t.now() + 1
	}
}

// Restored notes that a node's disk is now an older copy of itself.
func (j *Judge) Restored(node string) { j.truth.lose(node, faultmodel.Untraced) }

// Damaged reports whether a node's present disk has had a fault that the fault model was not asked about.
func (j *Judge) Damaged(node string) bool { return j.truth.damaged(node) }

func (t *Truth) damaged(node string) bool { return !t.setup.Strict && Harmed(t, node) }

// Harmed reports whether a node's present disk has ever been damaged or unreliable.
func Harmed(t *Truth, node string) bool {
	return t.disk(node).Harms() > 0 || t.faults.Suffered(node, faultmodel.Unreliable, t.accountOf(node).diskSince)
}

// Emptied reports whether a node's disk was ever replaced or rolled back.
func (j *Judge) Emptied(node string) bool { return j.truth.accountOf(node).diskSince > 0 }

// AtRisk reports whether faults explain why a member's store would not count as intact.
func (t *Truth) AtRisk(node string) bool {
	return node == "" || t.damaged(node) || t.accountOf(node).rejoining() || len(Written(t).Scars(node)) > 0
}

func (a *account) rejoining() bool { return (a.loss > faultmodel.NoLoss || a.outrun) && !a.rejoined }
