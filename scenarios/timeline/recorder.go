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
	"lockstep/scenarios/internal/harness/hostnames"
	"lockstep/sim"
	"lockstep/sim/testbed/diagram"
	"lockstep/storage"
)

// sample is a replica's offsets from a time on.
type sample struct {
	at           time.Duration
	up           bool
	end, confirm ha.LogOffset
}

// recorder observes a run without changing it.
type recorder struct {
	sim.Deaf
	lanes   *diagram.Recorder
	run     *harness.Run
	world   *sim.World
	windows []diagram.Window
	message *message
	samples map[string][]sample // by node
	leases  leases
	names   *hostnames.Names
}

// OnEvent follows roles.
func (r *recorder) OnEvent(e event.Event) {
	r.look(e.Node)
	switch {
	case e.Kind != event.LeaderChanged || !strings.HasPrefix(e.Node, "c"):
	case e.Node == harness.ControllerNode(int(e.Broker)-1):
		r.lanes.Enter(e.Node, diagram.Leading, fmt.Sprint("leader, term ", e.Count))
	case e.Broker > 0:
		r.lanes.Enter(e.Node, diagram.Following, "follower")
	default:
		r.lanes.Enter(e.Node, diagram.Running, "no leader")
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

// OnLife ends the samples and the lease of a node that is down.
func (r *recorder) OnLife(l sim.LifeChange) {
	if l.Phase == sim.Down || l.Phase == sim.Refused {
		r.samples[l.Node] = append(r.samples[l.Node], sample{at: r.lanes.Now()})
		r.leases.orphan(l.Node, r.lanes.Now())
	}
	if harness.IsBroker(l.Node) {
		r.message.inspect(r.run, l.Node)
	}
}

// look records a broker's own view of its role, lease and offsets.
func (r *recorder) look(name string) {
	b := r.run.BrokerAt(name)
	if b == nil {
		return
	}
	s := b.Status()
	var left time.Duration
	if end := b.LeaseEnd(); end != 0 {
		left = end.Sub(r.world.Clock(name).Mono)
	}
	r.leases.note(name, s.Epoch, r.lanes.Now(), left)
	switch text := fmt.Sprintf("%s, epoch %d", s.Role, s.Epoch); {
	case s.Writable:
		r.lanes.Enter(name, diagram.Leading, text)
	case s.Role == event.RoleMaster:
		r.lanes.Enter(name, diagram.Blocked, text+", not writable")
	case s.Role == event.RoleSlave:
		r.lanes.Enter(name, diagram.Following, text)
	default:
		r.lanes.Enter(name, diagram.Running, strings.Replace(s.Role, event.RoleNone, "up", 1))
	}
	next, list := sample{r.lanes.Now(), true, s.End, s.Confirm}, r.samples[name]
	if n := len(list); n > 1 && list[n-1].up {
		last := list[n-1]
		if last.end == next.end && last.confirm == next.confirm {
			return
		}
		// Growth within one pixel needs one sample. A truncation always stays.
		if list[n-2].end <= last.end && last.end <= next.end && !slices.ContainsFunc(r.windows, func(w diagram.Window) bool { return w.X(last.at) != w.X(next.at) }) {
			list = list[:n-1]
		}
	}
	r.samples[name] = append(list, next)
}
