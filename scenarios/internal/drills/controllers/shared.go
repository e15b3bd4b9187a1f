package controllers

import (
	"fmt"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

// electedWithAll counts who had registered with controllers that know nothing when they
// elected.
func electedWithAll(r *harness.Run) string {
	e, ok := steps.ElectionAfter(r, r.Stamp("amnesia"))
	if !ok {
		return "nobody was elected"
	}
	seen := map[ha.BrokerID]bool{}
	for i := range r.Judge.Events {
		x := &r.Judge.Events[i]
		if x.Kind == event.BrokerRegistered && x.At > r.Stamp("amnesia") && x.At <= e.At {
			seen[x.Broker] = true
		}
	}
	if len(seen) < r.Setup.Replicas {
		return fmt.Sprintf("broker %d was elected at %s when %d of %d replicas had registered", e.Broker, harness.Instant(e.At), len(seen), r.Setup.Replicas)
	}
	return ""
}

// highestBefore is the highest epoch of group a elected before an instant.
func highestBefore(r *harness.Run, when int64) (high ha.MasterEpoch) {
	for i := range r.Judge.Events {
		if x := &r.Judge.Events[i]; x.Kind == event.Elected && steps.GroupIs(*x, 0) && x.At < when {
			high = max(high, x.Epoch)
		}
	}
	return high
}

// epochNotAbove compares the election after the loss with those before it.
func epochNotAbove(r *harness.Run, e event.Event) (high ha.MasterEpoch, lower bool) {
	high = highestBefore(r, r.Stamp("amnesia"))
	return high, high >= e.Epoch
}
