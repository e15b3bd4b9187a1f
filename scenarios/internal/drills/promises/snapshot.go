package promises

import (
	"slices"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
)

// snapshot is the group just before a fault. It lets drills count losses without the ledger.
type snapshot struct {
	master     broker.Status
	replicated ha.LogOffset      // end of the shortest log
	consumed   int64             // the watchers' committed offset of queue 0
	records    map[string]extent // of the master's log, by key
}

type extent struct{ start, end ha.LogOffset }

const watchers = "drill-watch"

func takeSnapshot(r *harness.Run) {
	name := r.One("@master/a")
	master, s := r.BrokerAt(name), harness.State[snapshot](r)
	if master == nil {
		return
	}
	*s = snapshot{master: master.Status(), replicated: master.Status().End, records: map[string]extent{}}
	s.consumed, _, _ = master.ConsumerOffset(watchers, harness.Topic, 0)
	for _, n := range r.Resolve("@slaves/a") {
		if b := r.BrokerAt(n); b != nil {
			s.replicated = min(s.replicated, b.Status().Written)
		}
	}
	r.ScanLog(harness.GroupName(0), r.IDOf(name), 0, func(rec *checker.Record) {
		s.records[rec.Key()] = extent{rec.Log, rec.Log + ha.LogOffset(rec.Size)}
	})
}

// lostRecords locates the messages whose producer heard SEND_OK and that the final log lacks.
func lostRecords(r *harness.Run) (lost []extent) {
	for _, op := range r.Load.Ops {
		if op.Kind == checker.Send && op.Status == checker.Done && !slices.ContainsFunc(r.Final[op.Queue], func(e checker.Entry) bool { return e.Key == op.Key }) {
			lost = append(lost, harness.State[snapshot](r).records[op.Key])
		}
	}
	return lost
}
