package judge

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// HasWindow reports whether brokers recognise a client's retry.
func (j *Judge) HasWindow() bool { return j.setup.HasWindow() }

// deduplicates reports whether brokers recognise any repeat of a send.
func (j *Judge) deduplicates() bool { return j.setup.Proxies > 0 || j.HasWindow() }

// noteTry notes that a broker receives or answers a try of a send.
func (j *Judge) noteTry(key string) {
	if key != "" && j.deduplicates() {
		j.lastTry[key] = j.now()
	}
}

// AllowOneCopy takes away the copies that a client's retries would explain, if the brokers deduplicate them.
func (j *Judge) AllowOneCopy(ops []checker.Op) {
	if !j.deduplicates() {
		return
	}
	windowed := j.HasWindow() && j.setup.Groups == 1 // a retry may go to another group
	for i := range ops {
		op := &ops[i]
		switch {
		case op.Kind != checker.Send:
		case j.mayBeStoredAgain(op):
			op.UnknownTries += j.setup.Proxies
		case !windowed:
		case op.Status == checker.Done:
			op.UnknownTries = 0
		default:
			op.UnknownTries = min(op.UnknownTries, 1)
		}
	}
}

// proxyMemory is how far back a restarted broker without a window reads its log for a proxy's resends.
const proxyMemory = 75 * time.Second

// mayBeStoredAgain reports whether deduplication may miss a retry of a send. These are the cases that the manual
// lists. Between two tries, retention has deleted the original. Or a broker has restarted that cannot read the
// original, or takes it for too old.
func (j *Judge) mayBeStoredAgain(op *checker.Op) bool {
	last := j.lastTry[op.Key]
	kept := j.setup.Policy().Reserved
	if kept > 0 && last-op.Invoke >= kept && j.expiredBetween(op.Invoke, last) {
		return true
	}
	for i, l := range j.Lives {
		brokerRestarts := l.Phase == sim.Up && l.Ordinal != 1 && setup.IsBroker(l.Node)
		betweenTries := op.Invoke < j.LivesAt[i] && j.LivesAt[i] <= last
		if !brokerRestarts || !betweenTries {
			continue
		}
		wallError := j.truth.faults.Clocks(j.now(), setup.IsBroker).Wall + 2*j.setup.WallOffset()
		if !j.HasWindow() && wallError+time.Duration(last-op.Invoke) > proxyMemory {
			return true
		}
		if j.Damaged(l.Node) {
			j.Ledger.Excused.Use(checker.DamagedLog, op.Key)
			return true
		}
	}
	return false
}

// expiredBetween reports whether any broker has deleted a segment in that time.
func (j *Judge) expiredBetween(from, to int64) bool {
	return slices.ContainsFunc(j.Events, func(e event.Event) bool { return e.Kind == event.Expired && from <= e.At && e.At <= to })
}
