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

// A record at 80 was read from a1. The next master's log begins at 90, and may lack the copy that followed the record.
func TestOnlyALossyPromotionForgetsExpiredRecords(t *testing.T) {
	for name, c := range map[string]struct {
		master       string
		agrees, kept bool
	}{
		"a slave is promoted":       {master: "a2"},
		"the master has restarted":  {master: "a1", kept: true},
		"no promotion loses a copy": {master: "a2", agrees: true, kept: true},
	} {
		log := pendingLog{classic: "a1", epoch: 1, next: 100, records: []pendingRecord{{at: 80}}}
		log.follow(servedLog{classic: c.master, epoch: 2, first: 90, confirm: 120, agrees: c.agrees}, time.Second)
		if kept := len(log.records) == 1; kept != c.kept {
			t.Errorf("%s: %+v", name, log)
		}
	}
}
