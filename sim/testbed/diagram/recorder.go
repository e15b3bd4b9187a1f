package diagram

import (
	"slices"
	"time"

	"lockstep/sim"
)

// Style is a CSS class of timeline.html.
type Style string

// The styles of states, leases and faults.
const (
	Leading      Style = "leading"
	Blocked      Style = "blocked"
	Following    Style = "following"
	Running      Style = "running"
	Down         Style = "down"
	Lease        Style = "lease"
	nodeFault    Style = "fault"
	networkFault Style = "partition"
)

// State is what a lane shows from a time on.
type State struct {
	From  time.Duration
	Style Style
	Text  string
}

// Enter begins a state in a node's lane.
func (r *Recorder) Enter(name string, s Style, text string) {
	if lane := r.states[name]; len(lane) == 0 || lane[len(lane)-1].Text != text {
		r.states[name] = append(lane, State{r.Now(), s, text})
	}
}

// FaultName is the kind of a fault and its targets.
func FaultName(f *sim.Fault) string { return f.Name() + " " + f.Target() }

// Recorder observes the faults and restarts of a world without changing it.
type Recorder struct {
	sim.Deaf
	world  *sim.World
	nodes  []string           // in the order of their first start
	states map[string][]State // by node
	faults []*spell
}

// spell is a fault with its times.
type spell struct {
	*sim.Fault
	from, to time.Duration
	open     bool
}

// Now is the world's time.
func (r *Recorder) Now() time.Duration { return time.Duration(r.world.Now()) }

// OnFault notes the begin and the end of a fault.
func (r *Recorder) OnFault(f *sim.Fault, ended bool) {
	if !ended && f.Kind != sim.Action {
		r.faults = append(r.faults, &spell{f, r.Now(), r.Now(), f.Kind.Lasts()})
	}
	for _, s := range r.faults {
		if ended && s.Fault == f && s.open {
			s.to, s.open = r.Now(), false
		}
	}
}

// Healed ends the faults that a healing at an instant has covered.
func (r *Recorder) Healed(at time.Duration, covers func(*sim.Fault) bool) {
	for _, s := range r.faults {
		if s.from <= at && (s.open || s.to > at) && covers(s.Fault) {
			s.to, s.open = at, false
		}
	}
}

func (r *Recorder) end(s *spell) time.Duration {
	if s.open {
		return r.Now()
	}
	return s.to
}

// OnLife follows crashes and restarts.
func (r *Recorder) OnLife(l sim.LifeChange) {
	if !slices.Contains(r.nodes, l.Node) {
		r.nodes = append(r.nodes, l.Node)
	}
	switch l.Phase {
	case sim.Up:
		r.Enter(l.Node, Running, "up")
	case sim.Down, sim.Refused:
		r.Enter(l.Node, Down, "down: "+l.Reason)
	}
}
