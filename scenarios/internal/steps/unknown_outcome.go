package steps

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/node/client"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// Stages that leave sends with an unknown outcome, in any mode.
const (
	CutReplication = "cut-replication" // with the argument 1 the master dies before the cut heals
	StallFlush     = "stall-flush"
	CutSession     = "cut-session" // resets the producers' connections between append and reply
)

// Marks of those stages.
const (
	UnknownTry   = "a try ended unknown"
	RetriedByKey = "a send succeeded after an unknown try"
)

// TimeoutMark marks that a send was answered with a code that means "stored, not proven".
func TimeoutMark(code int32) string { return fmt.Sprintf("a send was answered with code %d", code) }

// TimeoutCodes are FLUSH_DISK_TIMEOUT, SLAVE_NOT_AVAILABLE and FLUSH_SLAVE_TIMEOUT.
var TimeoutCodes = []int32{wire.CodeFlushDiskTimeout, wire.CodeSlaveNotAvailable, wire.CodeFlushSlaveTimeout}

// StageUnknownOutcomes registers CutReplication, StallFlush and CutSession.
func StageUnknownOutcomes(r *harness.Run) {
	r.RecordEnds()
	record := r.Load.OnDone
	r.Load.OnDone = func(o *client.Outcome, free bool, at int64) {
		record(o, free, at)
		if code := wire.SendCode(o.Code, o.Remark); slices.Contains(TimeoutCodes, code) {
			r.Mark(TimeoutMark(code))
		}
		if o.UnknownTries() > 0 {
			r.Mark(UnknownTry)
			if o.Status == client.Done {
				r.Mark(RetriedByKey)
			}
		}
	}
	r.Stage(CutReplication, func(f *sim.Fault) { cutReplication(r, f) })
	r.Stage(StallFlush, func(f *sim.Fault) { r.Strike(sim.DiskStall, time.Duration(f.For), r.One("@master/a")) })
	r.Stage(CutSession, func(*sim.Fault) {
		master := r.One("@master/a")
		r.InFlight(master, 500*time.Microsecond, func(string) { r.Sever(sim.Reset, 0, []string{master}, r.Resolve("@producers")) })
	})
}

// cutReplication cuts the master of group a from its slaves. It keeps its clients.
func cutReplication(r *harness.Run, f *sim.Fault) {
	master, lasts := r.Aim(r.One("@master/a")), time.Duration(f.For)
	r.Sever(sim.Cut, lasts, []string{master}, r.Resolve("@slaves/a"))
	if f.Arg == 1 {
		r.After(lasts-time.Millisecond, func() { r.Strike(sim.CrashSilent, r.Setup.Replaced()+2*time.Second, master) })
	}
}

// UnknownOutcomeAssertions hold for StageUnknownOutcomes in every mode.
var UnknownOutcomeAssertions = []harness.Assertion{
	{Name: "a time-out is unknown", Text: "a send whose answer names a time-out of the disk or the slaves is reported as neither success nor failure", Check: func(r *harness.Run) string {
		verdict := harness.Moot
		for _, s := range r.Sends {
			if slices.Contains(TimeoutCodes, s.Code) {
				if verdict = ""; s.Status != client.Unknown {
					return fmt.Sprintf("code %d was reported as %v", s.Code, s.Status)
				}
			}
		}
		return verdict
	}},
	everySend("unknown and present", "an unknown send that stayed in the log is delivered",
		func(s checker.Sent) bool { return s.Op.Status == checker.Unknown && s.Copies > 0 },
		func(s checker.Sent) bool { return s.Read != checker.Open }),
	everySend("unknown and absent", "an unknown send that is not in the log was never delivered",
		func(s checker.Sent) bool { return s.Op.Status == checker.Unknown && s.Copies == 0 },
		func(s checker.Sent) bool { return s.Read == checker.Open }),
	everySend("nothing stored is reported failed", "no message in the log was reported as failed",
		func(s checker.Sent) bool { return s.Copies > 0 },
		func(s checker.Sent) bool { return s.Op.Status != checker.Refused }),
	{Name: "a retry has one effect by key", Text: "a consumer that skips known keys applies each stored message once; one that does not sees exactly the reported duplicates", Check: retriesReconcile},
}

// everySend asserts something of all sends that meet a premise. It is moot if none does.
func everySend(name, text string, premise, holds func(checker.Sent) bool) harness.Assertion {
	return harness.Assertion{Name: name, Text: text, Check: func(r *harness.Run) string {
		verdict := harness.Moot
		for _, s := range r.Queue.Sends {
			if premise(s) && !r.Judge.Ledger.LossAllowed(s.Op.Key) {
				if verdict = ""; !holds(s) {
					return fmt.Sprintf("not so for %s, with %d copies in the log", s.Op.Key, s.Copies)
				}
			}
		}
		return verdict
	}}
}

func retriesReconcile(r *harness.Run) string {
	if r.Judge.Marks[RetriedByKey] == 0 || r.Queue.Lost > 0 {
		return harness.Moot
	}
	type position struct {
		queue  string
		offset int64
	}
	plain, idempotent, stored := map[position]bool{}, map[string]bool{}, 0
	for i := range r.Load.Ops {
		if op := &r.Load.Ops[i]; op.Kind == checker.Read {
			plain[position{op.Queue, op.Offset}], idempotent[op.Key] = true, true
		}
	}
	for _, s := range r.Queue.Sends {
		stored += min(s.Copies, 1)
	}
	if len(idempotent) != stored || len(plain) != stored+r.Queue.Duplicates {
		return fmt.Sprintf("%d messages and %d duplicates had %d effects by key and %d without", stored, r.Queue.Duplicates, len(idempotent), len(plain))
	}
	return ""
}
