package damage

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"lockstep/internal/event"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness/boot"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage"
	"lockstep/storage/vfs"
)

// Files are small, so that a short history fills several of each kind.
const (
	segmentBytes = 16 << 10
	queueUnits   = 8
)

const (
	// patience bounds each wait for the cluster. It covers the longest pause between two tries of a repair.
	patience = 50 * time.Second
	look     = 100 * time.Millisecond
	// movedPort is where a broker listens after it has moved.
	movedPort = setup.BrokerPort + 10
)

// cluster is the world of one cell: a broker group, its controllers, a name server and a client.
type cluster struct {
	sim.Deaf
	cell        Cell
	world       *sim.World
	setup       setup.Setup
	post        *load.Postman
	brokers     []string
	controllers []string
	moved       map[string]bool
	exits       map[string]string                // by node, why it last ended or refused to start
	exitCodes   map[string]int                   // by node, the code of that exit
	tune        map[string]func(*broker.Options) // by node, what its next start has of its own
	// deposed is the former master of the circumstance Diverged, and laggard the slave that Lagging leaves behind.
	deposed, laggard string
	acked            []message
	sends            int
	// blocked is why the controllers elect nobody, as "doctor" shows it.
	blocked string
}

func newCluster(cell Cell) *cluster {
	s := setup.StandardSetup()
	s.Mode, s.Groups, s.Namesrvs, s.Replicas, s.Controllers = cell.Mode, 1, 1, cell.Nodes, 1
	if cell.ofControllers() {
		s.Replicas, s.Controllers = 2, cell.Nodes
	}
	s.SegmentBytes, s.Min, s.KeepReserve = segmentBytes, min(2, s.Replicas), true
	s.HeartbeatTimeout, s.ScanInterval, s.CheckSet = 3*time.Second, time.Second, time.Second
	s.Unclean = cell.unclean
	s.FitMode()
	c := &cluster{cell: cell, setup: s, moved: map[string]bool{}, exits: map[string]string{}, tune: map[string]func(*broker.Options){}}
	c.exitCodes = map[string]int{}
	c.world = sim.New(s.Hardware(), &sim.Plan{Seed: cell.Seed})
	c.world.Observe(c)
	loader := boot.New(&c.setup, cell.Seed)
	loader.OnStore = func(o *storage.Options) { o.QueueUnits = queueUnits }
	loader.OnBroker = c.configure
	c.world.Add(sim.NodeSpec{Name: setup.NamesrvNode(0), Boot: loader.Namesrv(0)})
	c.controllers = setup.Names(s.Controllers, setup.ControllerNode)
	for i, name := range c.controllers {
		c.world.Add(sim.NodeSpec{Name: name, Boot: loader.Controller(i)})
	}
	c.brokers = setup.Names(s.Replicas, func(i int) string { return setup.BrokerNode(0, i) })
	for i, name := range c.brokers {
		c.world.Add(sim.NodeSpec{Name: name, Boot: loader.Broker(0, i)})
	}
	c.post = load.NewPostman(func() { c.world.Wake(load.PostmanNode) }, nil)
	c.world.Add(sim.NodeSpec{Name: load.PostmanNode, Steady: true, Boot: func(sim.Life) (node.Machine, sim.Doer, error) { return c.post, nil, nil }})
	return c
}

func (c *cluster) configure(l sim.Life, o *broker.Options) {
	o.Listen, o.Address = c.address(l.Node), c.address(l.Node)
	o.SlaveReadEnable, o.ScrubInterval = true, scrubPause
	if tune := c.tune[l.Node]; tune != nil {
		tune(o)
	}
}

// scrubPause lets readers meet the damage first, and the scrub find the rest soon.
const scrubPause = 2 * time.Second

func (c *cluster) address(name string) string {
	if c.moved[name] {
		return setup.Addr(name, movedPort)
	}
	return setup.Addr(name, setup.BrokerPort)
}

// OnLife keeps the last words of each node.
func (c *cluster) OnLife(l sim.LifeChange) {
	if l.Phase == sim.Refused || l.Phase == sim.Down {
		c.exits[l.Node], c.exitCodes[l.Node] = l.Reason, l.Code
	}
}

// OnEvent keeps the controllers' last word on the election.
func (c *cluster) OnEvent(e event.Event) {
	if e.Kind == event.ElectionFailed {
		c.blocked = e.Text
	}
	if e.Kind == event.Elected {
		c.blocked = ""
	}
}

func (c *cluster) disk(name string) *vfs.Mem { return c.world.Node(name).Disk() }

func (c *cluster) broker(name string) *broker.Broker {
	b, _ := c.world.Machine(name).(*broker.Broker)
	return b
}

func (c *cluster) controller(name string) *controller.Controller {
	m, _ := c.world.Machine(name).(*controller.Controller)
	return m
}

// master is a broker that takes sends, or "".
func (c *cluster) master() string {
	for _, name := range c.brokers {
		if b := c.broker(name); b != nil && b.Status().Writable {
			return name
		}
	}
	return ""
}

// playing is the first node that has a role now.
func (c *cluster) playing(role Role) string {
	nodes, head := c.brokers, cmp.Or(c.deposed, c.master())
	if role.ofController() {
		nodes = c.controllers
		head = nodes[max(0, slices.IndexFunc(nodes, func(name string) bool {
			leads, _ := c.controller(name).Leading()
			return leads
		}))]
	}
	return nodes[slices.IndexFunc(nodes, func(name string) bool { return (name == head) == (role == Master || role == Leader) })]
}

// unready is what a node's exit or /readyz says, or "" if it is ready.
func (c *cluster) unready(name string) string {
	m := c.world.Machine(name)
	if m == nil {
		return "ended: " + c.exits[name]
	}
	for _, x := range m.Conditions() {
		if x.Ready && !x.OK {
			return x.Name + ": " + x.Detail
		}
	}
	return ""
}

// unsettled says what keeps the cluster from having its full redundancy, or is "".
func (c *cluster) unsettled() string {
	for _, name := range slices.Concat(c.controllers, c.brokers) {
		if why := c.unready(name); why != "" {
			return name + ": " + why
		}
	}
	for _, name := range c.controllers {
		if m := c.controller(name); !m.Votes() || m.Applied() != c.controller(c.controllers[0]).Applied() {
			return name + " is no voter with the whole log"
		}
	}
	master := c.master()
	if master == "" {
		return "no broker takes sends"
	}
	lead := c.broker(master).Status()
	if len(lead.Set) < len(c.brokers) {
		return fmt.Sprintf("%s leads the set %v", master, lead.Set)
	}
	for _, name := range c.brokers {
		if s := c.broker(name).Status(); s.Confirm != lead.End {
			return fmt.Sprintf("%s has confirmed %d of %d bytes", name, s.Confirm, lead.End)
		}
	}
	return ""
}

// await runs the world until why returns "", and returns its last answer.
func (c *cluster) await(why func() string) string {
	for limit := c.world.Now() + int64(patience); ; {
		if lack := why(); lack == "" || c.world.Now() >= limit || !c.pass(look) {
			return lack
		}
	}
}

// pass lets time go by, and reports whether the world has found nothing wrong.
func (c *cluster) pass(d time.Duration) bool { return c.world.Run(c.world.Now() + int64(d)) }

func (c *cluster) inject(kind sim.FaultKind, nodes ...string) {
	if err := c.world.Inject(&sim.Fault{Kind: kind, Nodes: nodes, When: sim.Trigger{At: c.world.Now()}}); err != nil {
		c.world.Fail("", "plan", err.Error())
	}
}

// halt crashes or stops nodes, and waits for their end.
func (c *cluster) halt(crash bool, nodes ...string) {
	if crash {
		c.inject(sim.CrashExit, nodes...)
		return
	}
	c.inject(sim.Stop, nodes...)
	running := func(name string) bool { return c.world.Machine(name) != nil }
	if !c.world.RunWhile(c.world.Now()+int64(patience), func() bool { return slices.ContainsFunc(nodes, running) }) {
		c.world.Fail("", "not-stopped", fmt.Sprintf("one of %v does not stop", nodes))
	}
}
