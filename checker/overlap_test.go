package checker

import (
	"slices"
	"testing"

	"lockstep/internal/event"
	"lockstep/internal/ha"
)

func TestOverlapAfterEarlyElection(t *testing.T) {
	overlapping := []string{"lease-overlap", "lease-overlap"}
	for _, c := range []struct {
		name      string
		allInSync bool
		early     ha.MasterEpoch
		log       ha.LogOffset
		want      []string
	}{
		{"the successor holds the record", true, 2, 99, nil},
		{"the successor lacks it", true, 2, 100, []string{"successor-lacks"}},
		{"a count policy", false, 2, 99, overlapping},
		{"another election was early", true, 1, 99, overlapping},
	} {
		v := NewInvariants(true)
		v.AllInSync = c.allInSync
		v.See(event.Event{Kind: event.Writable, Node: "old", Group: "g", Epoch: 2})
		v.See(event.Event{Kind: event.ElectedEarly, Group: "g", Epoch: c.early})
		v.See(event.Event{Kind: event.BarrierAppended, Node: "new", Group: "g", Epoch: 3, Off: 100})
		v.See(event.Event{Kind: event.Writable, Node: "new", Group: "g", Epoch: 3})
		v.AcknowledgedAt("old", "g", 2, c.log, 0)
		var got []string
		for _, f := range v.Findings() {
			got = append(got, f.Name)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: found %q, want %q", c.name, got, c.want)
		}
	}
}
