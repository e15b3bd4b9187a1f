package promise

import (
	"testing"

	"lockstep/checker"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness/judge"
)

// loneBroker is a group of one broker, which holds the same short record at every offset.
type loneBroker struct{ checker.Truth }

func (loneBroker) Cached(string, ha.BrokerID, ha.LogOffset, int) []byte     { return []byte{0, 0, 0, 4} }
func (loneBroker) DurableIs(string, ha.BrokerID, ha.LogOffset, []byte) bool { return true }
func (loneBroker) Brokers(string) ha.IDs                                    { return ha.NewIDs(1) }
func (loneBroker) Newest(string) (ha.MasterEpoch, ha.IDs)                   { return 1, ha.NewIDs(1) }

func TestDeadLetterBindsOnlyWithItsCopy(t *testing.T) {
	const endAt, copyAt = 100, 200
	ledger := checker.NewLedger(loneBroker{})
	store := func(at ha.LogOffset) string {
		return ledger.Stored(checker.Ack{Key: "dead letter", Group: "g", Master: 1, Epoch: 1, Log: at}, false)
	}
	p := &popHistory{Watch: &Watch{judge: &judge.Judge{Ledger: ledger}}}
	end := popSuccess{epoch: 1, at: endAt, record: store(endAt), deadLetterKey: store(copyAt)}
	delivery := popSuccess{epoch: 2, at: 300}
	if !p.binds(end, delivery) {
		t.Error("the message may return although its copy is in the log")
	}
	ledger.Skipped("g", copyAt)
	if p.binds(end, delivery) {
		t.Error("the message may not return although its copy is lost with an excuse")
	}
}
