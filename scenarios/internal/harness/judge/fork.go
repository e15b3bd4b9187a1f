package judge

import (
	"fmt"
	"slices"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// A rollback of a majority of the controllers is outside the fault model. Usually a broker reports a newer
// state in time, and all judges stay in force. If the controllers act on their outdated record first, the group's
// history forks. Only one promise is left then: the product destroys no acknowledged message (R7).

// ForkMark is the rare state of such a run.
const ForkMark = "rolled-back controllers acted on their record"

// fork follows the run after such a rollback.
type fork struct {
	// at is when the controllers first acted on an outdated record, or 0.
	at int64
	// kept holds the keys of the messages that the product has not destroyed. A disk is read into it just before
	// it is replaced, and all disks are read at the end of the run.
	kept map[string]bool
}

// MajorityRolledBack follows ControllersRolledBack if no controller has the lost entries any more.
func MajorityRolledBack(j *Judge) {
	j.fork = &fork{kept: map[string]bool{}}
	NoteRewrite(j, FullRollback)
}

// MayFork reports whether a fork could still excuse findings.
func MayFork(j *Judge) bool { return j.fork != nil }

// noteFork looks for an act of the controllers that their lost record would have ruled out.
func (j *Judge) noteFork(e event.Event) {
	if j.fork == nil || !setup.IsController(e.Node) || e.Group == "" {
		return
	}
	g := j.truth.Group(e.Group)
	lost := g.lost
	if lost == nil || g.forked {
		return
	}
	servesReplaced := e.Kind == event.LeaseGranted && e.Epoch < lost.Epoch
	reusesEpoch := (e.Kind == event.Elected || e.Kind == event.SetAltered) && e.SetEpoch <= lost.SetEpoch
	g.forked = servesReplaced || (reusesEpoch && !j.committedBefore(e))
	if g.forked && j.fork.at == 0 {
		j.fork.at = e.At
		j.Marks[ForkMark]++
	}
}

// committedBefore reports a state that the controllers had before, as when they apply their log again.
func (j *Judge) committedBefore(e event.Event) bool {
	return slices.ContainsFunc(j.Events, func(old event.Event) bool {
		sameEpochs := old.Epoch == e.Epoch && old.SetEpoch == e.SetEpoch
		return old.Kind == e.Kind && old.Group == e.Group && sameEpochs && old.Set.Equal(e.Set)
	})
}

// noteKept adds the messages that a broker has in its log or among its salvaged files to fork.kept.
func (j *Judge) noteKept(node string) {
	if j.fork == nil {
		return
	}
	group, id := setup.GroupOf(node), j.truth.ID(node)
	Written(j.truth).Scan(group, id, j.truth.MinOffset(group, id), func(rec *checker.Record) { j.fork.kept[rec.Key()] = true })
	// What cannot be read does not count as kept.
	_ = storage.EachSalvaged(j.truth.disk(node).Clone(), func(f *storage.SalvagedFile) error {
		f.Messages(func(salvaged *storage.Record) {
			if rec, err := checker.ParseRecord(salvaged.Raw); err == nil {
				j.fork.kept[rec.Key()] = true
			}
		})
		return nil
	})
}

// destroyedByFork looks for an acknowledged message that no broker has in its log or has kept aside.
func (j *Judge) destroyedByFork(ops []checker.Op) (loss checker.Finding, found bool) {
	for g := range j.setup.Groups {
		for i := range j.setup.Brokers() {
			j.noteKept(setup.BrokerNode(g, i))
		}
	}
	for i := range ops {
		op := &ops[i]
		acknowledged := op.Kind == checker.Send && op.Status == checker.Done
		if acknowledged && !j.fork.kept[op.Key] && !j.Ledger.LossAllowed(op.Key) && !j.Ledger.MayHaveExpired(op.Key) {
			text := fmt.Sprintf("%s was acknowledged, and no broker has it in its log or has kept it aside", op.Key)
			return checker.Finding{Judge: "repair", Name: "not-salvaged", Text: text, At: op.Return}, true
		}
	}
	return checker.Finding{}, false
}
