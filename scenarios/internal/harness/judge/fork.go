package judge

import (
	"fmt"
	"slices"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/storage"
)

// A rollback of a majority of the controllers is outside the fault model. Mostly a broker disproves their
// record in time, and all judges stay in force. If they act on it first, the group's history forks. One
// promise is left then: the product destroys no acknowledged message (R7).

// ForkMark is the rare state of such a run.
const ForkMark = "rolled-back controllers acted on their record"

// fork follows the run after such a rollback.
type fork struct {
	at   int64           // when the controllers first acted on an outdated record, or 0
	kept map[string]bool // keys of the messages on disks that an operator has replaced, and at last on all
}

// unforked are the judges whose findings no fork explains.
var unforked = []string{"world", "plan", "activity", "liveness", "convergence", "repair", "strict"}

// prompt are the judges that report a breach as it happens. The others date a loss by the message's send.
var prompt = []string{"ledger", "invariant", "promise", "members"}

// MajorityRolledBack follows ControllersRolledBack if no controller has the lost entries any more.
func MajorityRolledBack(j *Judge) { j.fork = &fork{kept: map[string]bool{}} }

// MayFork reports whether BeyondFork could still excuse findings.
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

// noteKept adds the messages that a broker has in its log or has kept aside.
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

// BeyondFork returns the findings of a run that no fork explains.
func BeyondFork(j *Judge, findings []checker.Finding, ops []checker.Op) []checker.Finding {
	if j.fork == nil || j.fork.at == 0 {
		return findings
	}
	for g := range j.setup.Groups {
		for i := range j.setup.Brokers() {
			j.noteKept(setup.BrokerNode(g, i))
		}
	}
	return j.fork.judge(j.Ledger, findings, ops)
}

func (f *fork) judge(ledger *checker.Ledger, findings []checker.Finding, ops []checker.Op) []checker.Finding {
	for i := range ops {
		op := &ops[i]
		acknowledged := op.Kind == checker.Send && op.Status == checker.Done
		if acknowledged && !f.kept[op.Key] && !ledger.LossAllowed(op.Key) && !ledger.MayHaveExpired(op.Key) {
			text := fmt.Sprintf("%s was acknowledged, and no broker has it in its log or has kept it aside", op.Key)
			return slices.Insert(findings, 0, checker.Finding{Judge: "repair", Name: "not-salvaged", Text: text, At: op.Return})
		}
	}
	findings = slices.DeleteFunc(findings, func(x checker.Finding) bool {
		earlier := x.At < f.at && slices.Contains(prompt, x.Judge)
		if earlier || slices.Contains(unforked, x.Judge) {
			return false
		}
		ledger.Excused.Use(checker.ForkedRecord, x.Judge+"/"+x.Name)
		return true
	})
	if len(findings) == 0 {
		ledger.Counts.LossAllowed = ledger.Counts.Lost
	}
	return findings
}
