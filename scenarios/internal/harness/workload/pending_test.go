package workload

import (
	"testing"
	"time"

	"lockstep/internal/ha"
)

// The log was read up to 100. A second master serves, and then a third that has expired all in front of 90.
func TestRecordsOutlastAMasterThatConfirmsLess(t *testing.T) {
	for name, c := range map[string]struct {
		confirm ha.LogOffset
		agrees  bool
		kept    bool
	}{
		"it has not confirmed the record": {confirm: 60, agrees: true, kept: true},
		"it must have the record":         {confirm: 100, agrees: true},
		"it may have lost the record":     {confirm: 60},
	} {
		log := pendingLog{epoch: 1, next: 100, records: []pendingRecord{{at: 80}}}
		log.follow(servedLog{epoch: 2, confirm: c.confirm, agrees: c.agrees}, time.Second)
		log.next = max(log.next, c.confirm) // its log is read, and has no record
		log.follow(servedLog{epoch: 3, first: 90, confirm: 120, agrees: c.agrees}, 2*time.Second)
		if kept := len(log.records) == 1; kept != c.kept || (log.gap == 0) != c.agrees {
			t.Errorf("%s: %+v", name, log)
		}
	}
}
