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

// OnFault is called before a fault begins or ends. It enters the fault, and starts the stop-watches.
func (j *Judge) OnFault(f *sim.Fault, ended bool) {
	j.askDisks()
	at, what := j.now(), faultName(f)
	if ended {
		what += " ends"
	}
	if !strings.HasPrefix(f.Text, script.ActPrefix) && !strings.HasPrefix(f.Text, script.ChainPrefix) { // the fault that it casts has its own entry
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
	if j.struck != nil {
		j.struck(f)
	}
	j.truth.faults.Begin(f, at)
	j.noteDroppedWrites(f.Nodes)
	for _, node := range f.Nodes {
		j.strikes(f, node)
	}
}

// strikes enters what a fault is about to take from a node.
func (j *Judge) strikes(f *sim.Fault, node string) {
	t, effect := j.truth, faultmodel.EffectOf(f)
	if effect.Has(faultmodel.IgnoresSyncs) { // it takes nothing before the power fails
		t.accountOf(node).since = cmp.Or(t.accountOf(node).since, j.now())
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
	switch group, id := setup.GroupOf(node), t.ID(node); {
	case effect.Has(faultmodel.DropsCache):
		j.Ledger.PowerLost(group, id)
	case effect.Has(faultmodel.DamagesFiles):
		j.Ledger.StoreDamaged(group, id, f.Name())
	}
	if effect.Has(damages) || t.Lies(node) {
		j.harmed = append(j.harmed, node)
	}
}

// askDisks lets the ledger ask the disks what a fault has done: a fault is told before it happens, and
// nothing else happens before the next thing that is told, except that its processes end.
func (j *Judge) askDisks() {
	for _, node := range j.harmed {
		j.Ledger.Harmed(setup.GroupOf(node), j.truth.ID(node))
	}
	j.harmed = j.harmed[:0]
}

// noteDroppedWrites ends the unsynced copies on those of some nodes whose disks drop writes.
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
	if setup.IsController(from) || setup.IsController(to) {
		j.truth.faults.LosePacket(from, to, j.now(), wait, j.setup.HeartbeatTimeout)
	}
}

// OnDescheduled is called by live worlds, where a slow processor multiplies a batch's real
// time, which can exceed a lease.
func (j *Judge) OnDescheduled(node string, on bool) { j.descheduled[node] = on }

// WatchSteps lets the judge ask whether a node is in the middle of a step.
func WatchSteps(j *Judge, busy func(node string) bool) { j.busy = busy }

// noteWhoRuns tells the invariants which brokers cannot report the end of their lease now. Their answers
// are judged as they leave.
func (j *Judge) noteWhoRuns(group string) {
	for i := range j.setup.Brokers() {
		node := setup.BrokerNode(setup.GroupIndex(group), i)
		inStep := j.descheduled[node] || (j.busy != nil && j.busy(node))
		j.Invariants.Descheduled(node, inStep || j.truth.faults.Suffers(node, faultmodel.Freezes))
	}
}
