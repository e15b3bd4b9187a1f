package steps

import (
	"fmt"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/scenarios/internal/harness"
)

// LatencyKept checks that the p99 of a group's sends in [from, to) is at most 1.5 times
// that before the first fault, plus a disk's jitter. It is moot with fewer than 20 sends.
func LatencyKept(r *harness.Run, group string, from, to int64) string {
	var before, during []int64
	for i := range r.Load.Ops {
		op := &r.Load.Ops[i]
		switch {
		case op.Kind != checker.Send || op.Status != checker.Done || !strings.HasPrefix(op.Queue, group+"/") || r.Load.Moved[op.Key]:
		case op.Return < r.Judge.FirstFault:
			before = append(before, op.Return-op.Invoke)
		case op.Invoke >= from && op.Return < to:
			during = append(during, op.Return-op.Invoke)
		}
	}
	if len(during) < 20 {
		return harness.Moot
	}
	if b, d := checker.Percentile(before, 99), checker.Percentile(during, 99); d > b*3/2+r.Within(5*time.Millisecond) {
		return fmt.Sprintf("p99 rose from %v to %v", time.Duration(b), time.Duration(d))
	}
	return ""
}
