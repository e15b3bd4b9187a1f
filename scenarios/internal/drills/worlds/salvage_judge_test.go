package worlds

import (
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
)

func TestOnlyAnExpiredMessageThatTheMasterHoldsNeedsNoSalvage(t *testing.T) {
	plan := strictPlan(t, defaults+" enabledAppendPropCRC=true fileReservedTime=1h", "crash p1")
	r, rep, err := harness.Execute(randomWorld, 1, harness.RunOptions{Plan: plan})
	if err != nil || rep.Verdict != harness.Pass {
		t.Fatal(err, rep)
	}
	shared := tailOf(r, "a1")
	diverged := shared
	diverged.message = validTwin(stored{"a1", shared.last, shared.message})
	whole := event.Event{Node: "a1", Epoch: r.BrokerAt("a1").Status().Epoch}
	part := whole
	part.Off = shared.last
	for _, c := range []struct {
		name  string
		tail  logTail
		cut   event.Event
		after time.Duration
		want  bool
	}{
		{"expired, and at the master", shared, whole, 2 * time.Hour, true},
		{"unexpired", shared, whole, time.Minute, false},
		{"the master has another message there", diverged, whole, 2 * time.Hour, false},
		{"the log does not start over", shared, part, 2 * time.Hour, false},
	} {
		if got := c.tail.outlived(r, c.cut, r.WallMillis("a1")+c.after.Milliseconds()); got != c.want {
			t.Errorf("%s: outlived is %v", c.name, got)
		}
	}
}
