package histories

import (
	"time"

	"lockstep/node"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/sim"
	"lockstep/storage/vfs"
)

// world holds the clock, disks and machines that a test sets. A method that it lacks panics.
type world struct {
	cluster.World
	now       int64
	hosts     map[string]*host
	observers []sim.Observer
	timers    []timer
	clients   []node.Machine // of workloads
	onTick    func()
}

type timer struct {
	at int64
	do func()
}

type host struct {
	machine node.Machine
	disk    *vfs.Mem
	hungUp  bool  // its sessions are closed
	unsent  int64 // on each of them
}

func (n *host) Machine() node.Machine                 { return n.machine }
func (n *host) Disk() *vfs.Mem                        { return n.disk }
func (n *host) Peer(node.SessionID) (node.Peer, bool) { return node.Peer{}, !n.hungUp }

func (w *world) Unsent(name string, _ node.SessionID) int64 { return w.host(name).unsent }

func (w *world) host(name string) *host {
	if w.hosts[name] == nil {
		w.hosts[name] = &host{disk: vfs.NewMem(vfs.MemOptions{})}
	}
	return w.hosts[name]
}

func (w *world) Host() string                     { return "sim" }
func (w *world) Now() int64                       { return w.now }
func (w *world) Node(name string) cluster.Node    { return w.host(name) }
func (w *world) Machine(name string) node.Machine { return w.host(name).machine }
func (w *world) Observe(o sim.Observer)           { w.observers = append(w.observers, o) }
func (w *world) At(at int64, do func())           { w.timers = append(w.timers, timer{at, do}) }
func (w *world) Wake(string)                      {}
func (w *world) Heal([]string)                    {}
func (w *world) Findings() []sim.Finding          { return nil }
func (w *world) Stats() sim.Stats                 { return sim.Stats{} }

func (w *world) Add(s sim.NodeSpec) {
	if s.Boot == nil {
		return
	}
	client, _, err := s.Boot(sim.Life{})
	if err != nil {
		panic(err)
	}
	w.clients = append(w.clients, client)
}

func (w *world) Run(until int64) bool {
	w.RunWhile(until, func() bool { return true })
	return true
}

func (w *world) RunWhile(until int64, more func() bool) bool {
	const tick = 50 * time.Millisecond
	for w.now < until && more() {
		w.now += int64(tick)
		waiting := w.timers
		w.timers = nil
		for _, t := range waiting {
			if t.at <= w.now {
				t.do()
			} else {
				w.timers = append(w.timers, t)
			}
		}
		w.onTick()
	}
	return !more()
}
