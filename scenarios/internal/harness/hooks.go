package harness

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/sim"
)

// Note remembers when the run first reached a named point.
func (r *Run) Note(name string) {
	if _, ok := r.Stamps[name]; !ok {
		if r.Stamps == nil {
			r.Stamps = map[string]int64{}
		}
		r.Stamps[name] = r.World.Now()
	}
}

// Stamp is when the run reached a named point, 0 never.
func (r *Run) Stamp(name string) int64 { return r.Stamps[name] }

// A drill whose faults depend on each other is written as stages: the plan holds
// one action a stage, with its time, length and argument, and the stage, when it
// fires, waits for events and injects the rest. A replayed plan so meets the same
// code with the same numbers.

// StagePrefix marks the actions that Begin registers with stage.
const StagePrefix = "do:"

// Stage is the plan entry of a stage. lasts and arg are the stage's to use.
func Stage(name string, when sim.Trigger, lasts time.Duration, arg int64) *sim.Fault {
	return &sim.Fault{Kind: sim.Action, When: when, For: int64(lasts), Arg: arg, Text: StagePrefix + name}
}

// Stage registers what the plan's stage does.
func (r *Run) Stage(name string, do func(f *sim.Fault)) {
	r.World.Handle(StagePrefix+name, do)
}

// hook waits for an event.
type hook struct {
	kind  event.Kind
	match func(e event.Event) bool
	do    func(e event.Event)
	every bool
}

// lifeHook waits for a step of a node's life.
type lifeHook struct {
	node  string
	phase sim.Phase
	do    func(l sim.LifeChange)
}

// hooks are what on, onLife and onSend wait for; the judge tells them what it has seen.
// What a hook does happens after the batch in which its event was seen, at the same
// instant.
type hooks struct {
	r       *Run
	list    []*hook
	lives   []*lifeHook
	sends   []*sendHook
	proxied func(proxy, key string)
}

// event fires the hooks that wait for the event.
func (h *hooks) event(e event.Event) {
	keep := h.list[:0]
	for _, x := range h.list {
		if x.kind != e.Kind || x.match != nil && !x.match(e) {
			keep = append(keep, x)
			continue
		}
		h.r.World.At(h.r.World.Now(), func() { x.do(e) })
		if x.every {
			keep = append(keep, x)
		}
	}
	h.list = keep
}

// life fires the hooks that wait for a life.
func (h *hooks) life(l sim.LifeChange) {
	keep := h.lives[:0]
	for _, x := range h.lives {
		if x.node != l.Node || x.phase != l.Phase {
			keep = append(keep, x)
			continue
		}
		h.r.World.At(h.r.World.Now(), func() { x.do(l) })
	}
	h.lives = keep
}

// On does something once, at the next event of the kind that matches.
func (r *Run) On(kind event.Kind, match func(e event.Event) bool, do func(e event.Event)) {
	h := &r.Judge.hooks
	h.list = append(h.list, &hook{kind: kind, match: match, do: do})
}

// Each does something at every event of the kind that matches.
func (r *Run) Each(kind event.Kind, match func(e event.Event) bool, do func(e event.Event)) {
	h := &r.Judge.hooks
	h.list = append(h.list, &hook{kind: kind, match: match, do: do, every: true})
}

// OnLife does something once, when the node next takes that step.
func (r *Run) OnLife(node string, phase sim.Phase, do func(l sim.LifeChange)) {
	h := &r.Judge.hooks
	h.lives = append(h.lives, &lifeHook{node: node, phase: phase, do: do})
}

// After does something d from now.
func (r *Run) After(d time.Duration, do func()) { r.World.At(r.World.Now()+int64(d), do) }

// Within is a limit of milliseconds, widened by what the world itself may be late.
func (r *Run) Within(d time.Duration) int64 { return int64(d + r.World.Slack()) }

// Mark notes that the run reached a named state; Least may demand it.
func (r *Run) Mark(name string) { r.Judge.Marks[name]++ }

// Inject makes a fault happen now. A drill's stage counts on it: one that the world
// does not know or refuses makes the plan stale.
func (r *Run) Inject(f *sim.Fault) *sim.Fault {
	f.When = sim.Trigger{At: r.World.Now()}
	switch err := r.World.Inject(f); {
	case err != nil:
		r.Fail("plan", "stale", "%s: %v", f.Kind, err)
	case f.Refused != "":
		r.Fail("plan", "stale", "%s %s: %s", f.Kind, f.Target(), f.Refused)
	}
	return f
}

// End takes back a fault that a stage injected, if it happened.
func (r *Run) End(f *sim.Fault) {
	if f.Fired > 0 {
		r.World.EndFault(f)
	}
}

// Strike injects a fault of processes, disks or clocks now.
func (r *Run) Strike(kind sim.FaultKind, lasts time.Duration, nodes ...string) *sim.Fault {
	return r.Inject(&sim.Fault{Kind: kind, Nodes: nodes, For: int64(lasts)})
}

// Sever cuts both ways between two sides now.
func (r *Run) Sever(kind sim.FaultKind, lasts time.Duration, left, right []string) *sim.Fault {
	return r.Inject(&sim.Fault{Kind: kind, Shape: sim.Split, Sides: [][]string{left, right}, For: int64(lasts)})
}

// One is the node that plays a role now, "" when none does.
func (r *Run) One(role string) string {
	if n := r.Resolve(role); len(n) > 0 {
		return n[0]
	}
	return ""
}

// IDOf is the broker id of a node.
func (r *Run) IDOf(node string) ha.BrokerID { return r.Truth.ID(node) }

// Instant prints an instant of the run.
func Instant(nanos int64) string { return fmt.Sprintf("%.3fs", float64(nanos)/1e9) }

// Aim makes a node the one that the drill is about.
func (r *Run) Aim(node string) string {
	r.Victim, r.VictimNode = r.IDOf(node), node
	return node
}

// NoLoss is the name of the clause that no policy and no time excuses.
const NoLoss = "nothing acknowledged is lost"
