package drillfile

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

const (
	triggerPrefix = harness.StagePrefix + "when "
	// triggerFormat is the plan text of a fault that waits: event, occurrence, delay, kind and targets.
	triggerFormat = triggerPrefix + "%s %d %s %s %s"
)

// eventLog passes on each event of a run once, though every controller reports each commit.
type eventLog struct {
	sim.Deaf
	commits   map[string]bool
	counts    map[event.Kind]int // since Ready
	listeners []func(event.Event)
}

// OnEvent counts an event and tells the listeners.
func (l *eventLog) OnEvent(e event.Event) {
	if e.Kind == event.Elected || e.Kind == event.SetAltered || e.Kind == event.BrokerRegistered {
		if l.commits[e.String()] {
			return
		}
		l.commits[e.String()] = true
	}
	if e.At >= harness.Ready {
		l.counts[e.Kind]++
	}
	for _, listen := range l.listeners {
		listen(e)
	}
}

// begin takes the triggers from the plan, not from the file, so that a shrunk plan replays.
func begin(r *harness.Run) {
	log := harness.State[eventLog](r)
	log.commits, log.counts = map[string]bool{}, map[event.Kind]int{}
	r.World.Observe(log)
	for _, f := range r.Plan.Faults {
		if strings.HasPrefix(f.Text, triggerPrefix) {
			r.World.Handle(f.Text, func(f *sim.Fault) { log.arm(r, f) })
		}
	}
}

func (l *eventLog) arm(r *harness.Run, f *sim.Fault) {
	var name, after, kind, targets string
	var left int64
	_, errText := fmt.Sscanf(f.Text, triggerFormat, &name, &left, &after, &kind, &targets)
	awaited, errKind := eventKind(name)
	delay, errDelay := time.ParseDuration(after)
	if err := cmp.Or(errText, errKind, errDelay); err != nil {
		r.Fail("plan", "stale", "%s: %v", f.Text, err)
		return
	}
	fired := false
	l.listeners = append(l.listeners, func(e event.Event) {
		if e.Kind != awaited {
			return
		}
		if left--; left != 0 {
			return
		}
		r.After(delay, func() {
			if fired = r.Healed == 0; fired {
				aimed := strings.ReplaceAll(targets, subject, subjectOf(r, e))
				r.Act(harness.WithArg(harness.Strike(sim.FaultKind(kind), sim.Trigger{}, time.Duration(f.For), aimed), f.Arg))
			}
		})
	})
	r.World.At(r.HealsAt(), func() {
		if !fired {
			r.Fail("plan", "stale", "%s %s never began: its %s event did not come within the drill's duration", kind, targets, name)
		}
	})
}

// subjectOf is the broker that a controller's event is about, or else the node that emitted the event.
func subjectOf(r *harness.Run, e event.Event) string {
	if strings.HasPrefix(e.Node, "c") && e.Group != "" && e.Broker > 0 {
		return cmp.Or(r.Truth.Node(e.Group, e.Broker), e.Node)
	}
	return e.Node
}
