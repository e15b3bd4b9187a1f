package judge

import (
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/node/broker"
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
	forgets := j.setup.View().MasterWith("deduplicationMaxMessages", func(o *broker.Options) bool {
		return o.DeduplicationMaxMessages < len(ops)+workloadMessages
	})
	for i := range ops {
		op := &ops[i]
		retried, oneCopy := op.Kind == checker.Send && op.UnknownTries > 0, false
		switch {
		case op.Kind != checker.Send:
		case j.setup.LeavesOut("the check that a retry is stored once", forgets), j.mayBeStoredAgain(op):
			op.UnknownTries += j.setup.Proxies
		case !windowed, op.UnknownTries == 0:
		case j.setup.LeavesOut("the check that a late retry is stored once", j.setup.View().WindowBelow(j.ageAtLastTry(op))):
		case op.Status == checker.Done:
			op.UnknownTries, oneCopy = 0, true
		default:
			op.UnknownTries, oneCopy = min(op.UnknownTries, 1), true
		}
		if retried {
			j.Checks.Skips(checker.RetryStoredOnce, !oneCopy)
		}
	}
}

// workloadMessages is more than the workloads of a run store beside the plain load.
const workloadMessages = 5000

// ageAtLastTry is the greatest age that a broker may see in a send's first copy when its last try arrives.
// A broker that has restarted in between reads that age from wall clocks, and so does a new master.
func (j *Judge) ageAtLastTry(op *checker.Op) time.Duration {
	age := time.Duration(max(0, j.lastTry[op.Key]-op.Invoke))
	age += age / 10 // clocks drift
	duringSend := func(e event.Event) bool { return op.Invoke < e.At && e.At <= op.Return }
	if len(j.restartedBetweenTries(op)) > 0 || j.Count(event.Serving, duringSend) > 0 {
		age += j.wallError()
	}
	return age
}

// wallError is how far the wall clocks of two brokers may differ.
func (j *Judge) wallError() time.Duration {
	return j.truth.faults.Clocks(j.now(), setup.IsBroker).Wall + 2*j.setup.WallOffset()
}

// restartedBetweenTries lists the brokers that have restarted between a send's first and last try.
func (j *Judge) restartedBetweenTries(op *checker.Op) (nodes []string) {
	last := j.lastTry[op.Key]
	for i, l := range j.Lives {
		brokerRestarts := l.Phase == sim.Up && l.Ordinal != 1 && setup.IsBroker(l.Node)
		if brokerRestarts && op.Invoke < j.LivesAt[i] && j.LivesAt[i] <= last {
			nodes = append(nodes, l.Node)
		}
	}
	return nodes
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
	for _, node := range j.restartedBetweenTries(op) {
		age := j.wallError() + time.Duration(last-op.Invoke)
		if age > proxyMemory && j.setup.View().WindowBelow(age) != "" {
			return true
		}
		if j.Damaged(node) {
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
