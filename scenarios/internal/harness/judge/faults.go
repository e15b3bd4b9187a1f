package judge

import (
	"cmp"
	"strings"
	"time"

	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
	"lockstep/sim/testbed/script"
)

// Faults is the history of a run's faults.
func Faults(t *Truth) *faultmodel.History { return &t.faults }

// Troubled reports whether a fault has named a node, or one side of a partition with it, at some time since an instant.
func (t *Truth) Troubled(node string, since int64) bool { return t.faults.Disturbed(node, since) }

// faultName is a fault as the timeline shows it: a step of the drill, such as what an
// operator does, by its name.
func faultName(f *sim.Fault) string {
	if f.Kind == sim.Action {
		return "step: " + strings.TrimPrefix(f.Text, script.StagePrefix)
	}
	return f.Name() + " " + f.Target()
}

// OnFault is called before a fault begins or ends. It records the fault, and the first one starts the recovery clocks.
func (j *Judge) OnFault(f *sim.Fault, ended bool) {
	j.askDisks()
	at, what := j.now(), faultName(f)
	if ended {
		what += " ends"
	}
	// A plan entry with one of these prefixes only injects another fault, which gets its own line in the timeline.
	if !strings.HasPrefix(f.Text, script.ActPrefix) && !strings.HasPrefix(f.Text, script.ChainPrefix) {
		j.Timeline = append(j.Timeline, report.TimelineEntry{At: report.Seconds(at), What: what})
	}
	j.LastHeal = max(j.LastHeal, at)
	if f.Kind == sim.Action {
		return
	}
	if ended {
		j.noteDroppedWrites(f.Nodes)
		j.truth.faults.End(f, at)
		return
	}
	if j.FirstFault == 0 {
		j.MeasureFrom(at)
	}
	j.Struck = append(j.Struck, Struck{at, f})
	if j.beforeFault != nil {
		j.beforeFault(f)
	}
	j.truth.faults.Begin(f, at)
	j.noteDroppedWrites(f.Nodes)
	for _, node := range f.Nodes {
		j.noteFaultAt(f, node)
	}
}

// noteFaultAt tells the node's account and the ledger what a fault is about to take from the node.
func (j *Judge) noteFaultAt(f *sim.Fault, node string) {
	t, effect := j.truth, faultmodel.EffectOf(f)
	if effect.Has(faultmodel.IgnoresSyncs) { // it takes nothing before the power fails
		t.accountOf(node).needsPeersSince = cmp.Or(t.accountOf(node).needsPeersSince, j.now())
		return
	}
	if effect.Has(faultmodel.ReplacesDisk) {
		j.Replaced(node, f.Name())
		return
	}
	t.lose(node, t.LossOf(f, node))
	const damages = faultmodel.DamagesRecords | faultmodel.DamagesFiles
	if !setup.IsBroker(node) || !effect.Has(damages|faultmodel.DropsCache) {
		return
	}
	t.keep(node)
	group, id := setup.GroupOf(node), t.ID(node)
	switch {
	case effect.Has(faultmodel.DropsCache):
		j.Ledger.PowerLost(group, id)
	case effect.Has(faultmodel.DamagesFiles):
		j.Ledger.StoreDamaged(group, id, f.Name())
	}
	if effect.Has(damages) || t.Lies(node) {
		j.disksToRead = append(j.disksToRead, node)
	}
}

// askDisks lets the ledger read what the last faults have done to the disks. The judge hears of a fault before
// it happens, so it reads the disks at its next call. Until then, nothing happens but the exit of the faulted processes.
func (j *Judge) askDisks() {
	for _, node := range j.disksToRead {
		j.Ledger.Harmed(setup.GroupOf(node), j.truth.ID(node))
	}
	j.disksToRead = j.disksToRead[:0]
}

// noteDroppedWrites tells the ledger which of the nodes have a disk that drops writes. Their unsynced copies no longer count.
func (j *Judge) noteDroppedWrites(nodes []string) {
	for _, node := range nodes {
		if setup.IsBroker(node) && j.truth.faults.Suffers(node, faultmodel.DropsWrites) {
			j.Ledger.SyncDropped(setup.GroupOf(node), j.truth.ID(node))
		}
	}
}

// Replaced tells ledger and truth that a node's disk is about to be replaced.
func (j *Judge) Replaced(node, why string) {
	if setup.IsBroker(node) {
		j.noteKept(node)
		j.truth.keep(node)
		j.Ledger.StoreLost(setup.GroupOf(node), j.truth.ID(node), why)
		j.truth.forget(node)
	}
	j.truth.accountOf(node).diskSince = j.now() + 1
	j.truth.lose(node, faultmodel.DiskLoss)
}

// Healed notes that all faults at the nodes of the core are over, whatever their plan
// says: from now on they excuse nothing.
func (j *Judge) Healed(core []string) {
	j.noteDroppedWrites(core)
	j.truth.faults.Heal(core, j.now())
}

var _ sim.LossObserver = (*Judge)(nil)

// OnRetransmit notes where a lossy network, with no fault of the plan, keeps a server from a controller.
func (j *Judge) OnRetransmit(from, to string, wait time.Duration) {
	if inCore := func(n string) bool { return setup.IsBroker(n) || setup.IsController(n) }; inCore(from) && inCore(to) {
		j.Retransmitted += wait
		j.resentAt = max(j.resentAt, j.now()+int64(wait))
	}
	if setup.IsController(from) || setup.IsController(to) {
		j.truth.faults.LosePacket(from, to, j.now(), wait, j.setup.HeartbeatTimeout)
	}
}

// StillAwaited is for how much longer a packet that is lost already holds up a stream between brokers and controllers.
func (j *Judge) StillAwaited() time.Duration { return time.Duration(max(j.resentAt-j.now(), 0)) }

// OnDescheduled is called by live worlds, where a slow processor multiplies a batch's real
// time, which can exceed a lease.
func (j *Judge) OnDescheduled(node string, on bool) { j.descheduled[node] = on }

// WatchSteps lets the judge ask whether a node is in the middle of a step.
func WatchSteps(j *Judge, busy func(node string) bool) { j.busy = busy }

// noteStalledBrokers tells the invariants which brokers are paused or in the middle of a step. Such a broker
// cannot report the end of its lease now. Its answers are still judged as they leave.
func (j *Judge) noteStalledBrokers(group string) {
	for i := range j.setup.Brokers() {
		node := setup.BrokerNode(setup.GroupIndex(group), i)
		inStep := j.descheduled[node] || (j.busy != nil && j.busy(node))
		j.Invariants.Descheduled(node, inStep || j.truth.faults.Suffers(node, faultmodel.Freezes))
	}
}
