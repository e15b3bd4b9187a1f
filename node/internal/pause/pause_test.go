package pause

import (
	"slices"
	"testing"

	"lockstep/node"
)

func TestConnectionResumesAfterItsLastReason(t *testing.T) {
	var p Set
	for i, step := range []struct {
		why   Reason
		holds bool
		want  []node.Mute
	}{
		{QueueFull, false, nil},
		{QueueFull, true, []node.Mute{{Session: 7, On: true}}},
		{QueueFull, true, nil},
		{RelayBehind, true, nil},
		{QueueFull, false, nil},
		{RelayBehind, false, []node.Mute{{Session: 7}}},
	} {
		var fx node.Effects
		if p.Note(&fx, 7, step.why, step.holds); !slices.Equal(fx.Mutes, step.want) {
			t.Errorf("step %d: mutes = %v, want %v", i, fx.Mutes, step.want)
		}
	}
	if len(p.reasons) != 0 {
		t.Errorf("reasons = %v, want none", p.reasons)
	}
}
