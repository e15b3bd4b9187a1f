package simtest

import (
	"slices"

	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/sim/testbed/diagram"
)

// Launch starts a server that is one of Test.Spares, or was retired. It has no effect on any other.
func (e *Env[M]) Launch(server string) {
	if r := e.m.run; e.mayManage("Launch", server) && r.retired[server] {
		delete(r.retired, server)
		r.narrate(server, "is launched by "+e.Name)
		r.wake(server)
	}
}

// Retire ends a server, which keeps its disk. Until a Launch it does not start again, no role
// stands for it, and the checks do not wait for it.
func (e *Env[M]) Retire(server string) {
	r := e.m.run
	if !e.mayManage("Retire", server) || r.retired[server] {
		return
	}
	r.retired[server] = true
	r.narrate(server, "is retired by "+e.Name)
	r.scout.retire(server)
	if m := r.machine(server); m != nil && m.exit == nil {
		m.exit = &node.Exit{Reason: "retired"}
		r.wake(server)
	}
}

// mayManage reports whether the call counts. That of a node that has crashed does not.
func (e *Env[M]) mayManage(call, server string) bool {
	invariant.That(slices.Contains(e.m.run.test.Servers, server), "%s of %q, which is not among Servers", call, server)
	return !e.m.doomed
}

func (r *run[M]) wake(name string) {
	r.world.At(r.world.Now(), func() {
		if m := r.machine(name); m != nil {
			r.world.Wake(name)
		}
	})
}

// drawStandby shows on the timeline whether a server waits for its launch.
func (m *machine[M]) drawStandby(waits bool) {
	lanes := m.run.lanes
	switch {
	case lanes == nil || waits == m.standby:
	case waits:
		lanes.Enter(m.env.Name, diagram.Down, "not launched")
	default:
		lanes.Enter(m.env.Name, diagram.Running, "launched")
	}
	m.standby = waits
}
