package host

import (
	"maps"
	"testing"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/metric"
)

func TestRecoveryStages(t *testing.T) {
	var r recovery
	for _, e := range []event.Event{
		{Kind: event.RouteChanged, At: 1, Group: "a"}, {Kind: event.PromotionBegun, At: 10}, {Kind: event.Serving, At: 13},
		{Kind: event.RouteChanged, At: 14, Group: "b", Text: "other"}, {Kind: event.RouteChanged, At: 15, Group: "a", Broker: 2, Text: "slave"},
		{Kind: event.RouteChanged, At: 16, Group: "a", Text: "master"}, {Kind: event.Writable, At: 20}, {Kind: event.Writable, At: 99},
		{Kind: event.Truncated, Count: 5}, {Kind: event.Truncated, Count: 6},
	} {
		r.observe(&e)
	}
	want := map[metric.Stage]time.Duration{metric.StagePromotion: 3, metric.StageReplicas: 7, metric.StageRoute: 15}
	if !maps.Equal(r.last, want) || r.truncated != 11 {
		t.Errorf("stages %v, %d bytes truncated", r.last, r.truncated)
	}
}
