package report

import (
	"testing"

	"lockstep/checker"
)

func TestAGapBeginsWhenASendWaits(t *testing.T) {
	send := func(from, to int64, status checker.Status) checker.Op {
		return checker.Op{Kind: checker.Send, Queue: "a/0", Invoke: from * 1e6, Return: to * 1e6, Ended: to * 1e6, Status: status}
	}
	ops := []checker.Op{send(0, 1, checker.Done), send(900, 901, checker.Done), send(1000, 1001, checker.Refused), send(1299, 1300, checker.Done)}
	var r Report
	r.Measure(ops, nil, Phases{})
	whole := r.WriteGapMillis
	r.DiscountIdleTime(ops)
	if whole != 900 || r.WriteGapMillis != 300 {
		t.Errorf("the gap is %d ms, and %d without the idle time", whole, r.WriteGapMillis)
	}
}
