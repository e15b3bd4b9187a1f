package inspect

import (
	"slices"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim/testbed/causal"
	"lockstep/sim/testbed/diagram"
)

// timerInput stands for the input of a step that has none, so that its events have a place in a chain.
const timerInput = "no input: a timer, a start or a stop"

type groupEpoch struct {
	group string
	epoch ha.MasterEpoch
}

// elections has each election as the first controller reported it.
type elections map[groupEpoch]diagram.Row

// roleSteps are what a broker does because of an election. It may have learnt of that by polling, which a timer causes.
var roleSteps = []event.Kind{event.RoleApplied, event.PromotionBegun, event.Serving, event.Following, event.Truncated}

// chainEvent adds an event to the input of its step.
func (t *tracer) chainEvent(e event.Event) {
	if t.terse || e.Kind == event.Mark {
		return
	}
	n := t.node(e.Node)
	if n.cause == nil {
		n.cause = &causal.Input{To: e.Node, Text: timerInput, Sent: t.now(), Arrived: t.now()}
	}
	n.cause.Events = append(n.cause.Events, e.String())

	if _, known := t.elections[groupEpoch{e.Group, e.Epoch}]; e.Kind == event.Elected && !known {
		t.elections[groupEpoch{e.Group, e.Epoch}] = causal.EventRow(t.now(), e.Node, e.String())
	}
	if !slices.Contains(roleSteps, e.Kind) {
		return
	}
	if election, known := t.elections[groupEpoch{harness.GroupOf(e.Node), e.Epoch}]; known {
		n.cause.Premises = append(n.cause.Premises, election)
	}
}

// chainOf is what has led to a node's last step.
func (t *tracer) chainOf(name string) []diagram.Row {
	rows := t.node(name).cause.Chain()
	for i := range rows {
		row := &rows[i]
		row.Text, row.More = t.names.About(row.Node, row.Text), t.names.About(row.Node, row.More)
	}
	return rows
}
