package checker

import (
	"testing"

	"lockstep/internal/event"
)

func TestDescheduledMasterMustNotAcknowledge(t *testing.T) {
	for descheduled, want := range map[bool]int{false: 1, true: 0} {
		v := NewInvariants(true)
		v.writable(event.Event{Node: "old", Group: "g", Epoch: 1})
		v.Descheduled("old", descheduled)
		v.writable(event.Event{Node: "new", Group: "g", Epoch: 2})
		before := len(v.out)
		if v.Acknowledged("old", "g", 1, 0); before != want || len(v.out) != want+1 {
			t.Errorf("descheduled %v: findings %v", descheduled, v.out)
		}
	}
}
