package timeline

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
	"lockstep/storage"
)

// style is a CSS class of timeline.html.
type style string

const (
	leading      style = "leading"
	blocked      style = "blocked"
	following    style = "following"
	running      style = "running"
	down         style = "down"
	nodeFault    style = "fault"
	networkFault style = "partition"
)

// state is what a lane shows from a time on.
type state struct {
	from  time.Duration
	style style
	text  string
}

// sample is a replica's offsets from a time on.
type sample struct {
	at           time.Duration
	up           bool
	end, confirm ha.LogOffset
}

// recorder observes a run without changing it.
type recorder struct {
	sim.Deaf
	run     *harness.Run
	windows []window
	message *message
	states  map[string][]state  // by node
	samples map[string][]sample // by node
	ended   map[*sim.Fault]time.Duration
}

func newRecorder(windows []window, m *message) *recorder {
	return &recorder{windows: windows, message: m, states: map[string][]state{}, samples: map[string][]sample{}, ended: map[*sim.Fault]time.Duration{}}
}

func (r *recorder) now() time.Duration { return time.Duration(r.run.World.Now()) }

// OnEvent follows roles.
func (r *recorder) OnEvent(e event.Event) {
	r.look(e.Node)
	switch {
	case e.Kind != event.LeaderChanged || !strings.HasPrefix(e.Node, "c"):
	case e.Node == harness.ControllerNode(int(e.Broker)-1):
		r.enter(e.Node, leading, fmt.Sprint("leader, term ", e.Count))
	case e.Broker > 0:
		r.enter(e.Node, following, "follower")
	default:
		r.enter(e.Node, running, "no leader")
	}
}

// OnSend samples the sender.
func (r *recorder) OnSend(from string, _ node.SessionID, _ *wire.Frame) { r.look(from) }

// OnDisk samples the node and looks for the message on its disk.
func (r *recorder) OnDisk(name string, _ *storage.Result) {
	if harness.IsBroker(name) {
		r.look(name)
		r.message.inspect(r.run, name)
	}
}

// OnFault notes the end of a fault.
func (r *recorder) OnFault(f *sim.Fault, ended bool) {
	if ended {
		r.ended[f] = r.now()
	}
}

// OnLife follows crashes and restarts.
func (r *recorder) OnLife(l sim.LifeChange) {
	switch l.Phase {
	case sim.Up:
		r.enter(l.Node, running, "up")
	case sim.Down, sim.Refused:
		r.enter(l.Node, down, "down: "+l.Reason)
		r.samples[l.Node] = append(r.samples[l.Node], sample{at: r.now()})
	}
	if harness.IsBroker(l.Node) {
		r.message.inspect(r.run, l.Node)
	}
}

func (r *recorder) enter(name string, s style, text string) {
	if lane := r.states[name]; len(lane) == 0 || lane[len(lane)-1].text != text {
		r.states[name] = append(lane, state{r.now(), s, text})
	}
}

// look records a broker's own view of its role and offsets.
func (r *recorder) look(name string) {
	b := r.run.BrokerAt(name)
	if b == nil {
		return
	}
	s := b.Status()
	switch text := fmt.Sprintf("%s, epoch %d", s.Role, s.Epoch); {
	case s.Writable:
		r.enter(name, leading, text)
	case s.Role == "master":
		r.enter(name, blocked, text+", not writable")
	case s.Role == "slave":
		r.enter(name, following, text)
	default:
		r.enter(name, running, strings.Replace(s.Role, "none", "up", 1))
	}
	next, list := sample{r.now(), true, s.End, s.Confirm}, r.samples[name]
	if n := len(list); n > 1 && list[n-1].up {
		last := list[n-1]
		if last.end == next.end && last.confirm == next.confirm {
			return
		}
		// Growth within one pixel needs one sample. A truncation always stays.
		if list[n-2].end <= last.end && last.end <= next.end && !slices.ContainsFunc(r.windows, func(w window) bool { return w.x(last.at) != w.x(next.at) }) {
			list = list[:n-1]
		}
	}
	r.samples[name] = append(list, next)
}

func faultName(f *sim.Fault) string { return string(f.Kind) + " " + f.Target() }

// faultEnd is when a fault was taken back or healed.
func (r *recorder) faultEnd(s harness.Struck) time.Duration {
	if !s.Fault.Kind.Lasts() {
		return time.Duration(s.At)
	}
	end, ok := r.ended[s.Fault]
	if !ok {
		end = r.now()
	}
	if r.run.Healed >= s.At && r.run.WasHealed(s.Fault) {
		return min(end, time.Duration(r.run.Healed))
	}
	return end
}
