package steps

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// Marks of UnconfirmedTail.
const (
	TailUnconfirmed = "the master holds an unconfirmed tail"
	ReadAhead       = "a consumer is ahead of the new master's confirm offset"
)

// UnconfirmedTail is the plan entry that lets group a's master append without its slaves,
// in any mode. Then the master dies, and its successor is read as soon as it serves.
func UnconfirmedTail(when sim.Trigger, lasts time.Duration) *sim.Fault {
	return harness.Stage("unconfirmed-tail", when, lasts, 1)
}

// StageVisibility registers the stage of UnconfirmedTail.
func StageVisibility(r *harness.Run) {
	RecordResponses(r)
	r.Post = r.AddPostman()
	r.Stage("unconfirmed-tail", func(f *sim.Fault) {
		// The slaves never learn of the last confirm offset, which consumers did reach.
		master := r.One("@master/a")
		r.Inject(&sim.Fault{Kind: sim.Delay, Shape: sim.Away, Sides: [][]string{r.Resolve("@slaves/a"), {master}}, Arg: int64(100 * time.Millisecond), For: int64(time.Second)})
		r.After(500*time.Millisecond, func() {
			r.Inject(&sim.Fault{Kind: sim.Cut, Shape: sim.Away, Sides: [][]string{{master}, r.Resolve("@slaves/a")}, For: int64(time.Second)})
		})
		r.After(time.Second, func() { cutReplication(r, f) })
		r.After(time.Second+time.Duration(f.For)/2, func() {
			if b := r.BrokerAt(master); b != nil && b.Status().End > b.Status().Confirm {
				r.Mark(TailUnconfirmed)
			}
		})
		r.On(event.Serving, func(e event.Event) bool { return GroupIs(e, 0) }, func(e event.Event) { resumeReading(r, e.Node) })
	})
}

// resumeReading pulls queue 0 where the consumers stopped, without waiting for a new route.
func resumeReading(r *harness.Run, master string) {
	r.Note("successor serves")
	h := wire.PullRequest{ConsumerGroup: "drill-watch", Topic: harness.Topic, MaxMsgNums: 1, SysFlag: wire.PullSubscription, Subscription: "*", ExpressionType: wire.ExpressionTag}
	queue := harness.QueueName(harness.GroupName(0), harness.Topic, 0)
	for i := range r.Load.Ops {
		if op := &r.Load.Ops[i]; op.Client >= harness.FirstWatcher && op.Queue == queue {
			h.QueueOffset = max(h.QueueOffset, op.Offset+1)
		}
	}
	r.Post.Post(harness.Addr(master, harness.BrokerPort), wire.NewRequest(wire.ReqPull, 0, &h, nil), func(f *wire.Frame) {
		if answer, err := f.PullResponse(); err != nil || answer.MaxOffset < h.QueueOffset {
			r.Mark(ReadAhead)
		}
	})
}

// VisibilityAssertions hold for UnconfirmedTail in every mode that elects.
var VisibilityAssertions = []harness.Assertion{
	{Name: "nothing beyond confirmOffset", Text: "every message that a broker delivers ends at or below its confirm offset", Check: func(r *harness.Run) string {
		for _, x := range Responses(r) {
			if x.End > x.Confirm {
				return fmt.Sprintf("%s delivered up to %d at %s, with confirm offset %d", x.Node, x.End, harness.Instant(x.At), x.Confirm)
			}
		}
		return ""
	}},
	{Name: "retry, never start over", Text: "no pull is told to move back, even right after the failover", Check: func(r *harness.Run) string {
		if r.Stamp("successor serves") == 0 {
			return "no successor served"
		}
		if r.Setup.Unclean {
			return harness.Moot
		}
		for _, x := range Responses(r) {
			if x.Pull && (x.Code == wire.CodePullOffsetMoved || x.Next < x.Offset) {
				return fmt.Sprintf("%s moved a consumer from %d to %d with code %d at %s", x.Node, x.Offset, x.Next, x.Code, harness.Instant(x.At))
			}
		}
		return ""
	}},
}
