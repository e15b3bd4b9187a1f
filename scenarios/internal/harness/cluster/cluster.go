package cluster

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/client"
	"lockstep/node/controller"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/report"
	"lockstep/sim"
)

// Cluster is a running cluster with its judge and its plain load.
type Cluster struct {
	*judge.Hooks
	Seed       uint64
	Setup      *setup.Setup
	World      World
	Hardware   sim.Options // with which the world was opened
	Truth      *judge.Truth
	Judge      *judge.Judge
	Load       *load.Load
	Promises   *promise.Watch
	Nodes      []string      // in the order in which they were added
	Covered    []report.Cell // what the faults struck
	Vacant     bool          // see Drill.Vacant
	Healing    bool          // the fault phase is over
	Unattended bool          // the faults are all injected, and operators do nothing more

	controllers []Node
	moved       map[string]string // nodes that Colocate moved, with their zones
	findings    *[]checker.Finding
}

// BudgetExceeded marks a run in which a fault destroyed every copy of acknowledged bytes on purpose.
const BudgetExceeded = "power lost on every page cache"

// New wires a judge and a load to an empty world. Fail appends to findings.
func New(w World, s *setup.Setup, plan *sim.Plan, findings *[]checker.Finding) *Cluster {
	c := &Cluster{Setup: s, World: w, Truth: judge.NewTruth(s), Load: load.NewLoad(s, w.Now), moved: map[string]string{}, findings: findings}
	c.Truth.Attach(w.Now, c.Disk, func(n string) bool { return n != "" && w.Machine(n) != nil }, c.MostApplied)
	c.Judge = judge.NewJudge(s, c.Truth, w.Now)
	c.Hooks = c.Judge.Attach(func(d time.Duration, do func()) { w.At(w.Now()+int64(d), do) }, c.cover)
	w.Observe(c.Judge)
	c.Promises = promise.Start(w, s, c.Judge, c.Truth, c, c.Fail)
	c.watchMasters()
	c.Load.OnRead = func(m *client.Received, at int64) { c.Judge.Read(m.Broker, at, m.Log) }
	c.handleActions(plan)
	return c
}

// Add adds a node to the world.
func (c *Cluster) Add(s sim.NodeSpec) {
	c.Nodes = append(c.Nodes, s.Name)
	c.World.Add(s)
	if s.Name == setup.ControllerNode(len(c.controllers)) && len(c.controllers) < c.Setup.Controllers+c.Setup.Spares() {
		c.controllers = append(c.controllers, c.World.Node(s.Name))
	}
}

// Fail records a finding at the current time.
func (c *Cluster) Fail(judge, name, format string, args ...any) {
	*c.findings = append(*c.findings, checker.Finding{Judge: judge, Name: name, Text: fmt.Sprintf(format, args...), At: c.World.Now()})
}

// ScanLog shows every message of the drill's topic on a broker's disk from off, and
// returns where the log ended.
func (c *Cluster) ScanLog(group string, b ha.BrokerID, off ha.LogOffset, see func(rec *checker.Record)) ha.LogOffset {
	return c.Truth.Scan(group, b, off, func(rec *checker.Record) {
		if string(rec.Topic) == setup.Topic {
			see(rec)
		}
	})
}

// MostApplied is the running controller that applied most of the log, nil when
// none runs, and the index it covers.
func (c *Cluster) MostApplied() (best *controller.Controller, index uint64) {
	for i := range c.controllers {
		c, ok := c.controllers[i].Machine().(*controller.Controller)
		if ok && (best == nil || c.Applied() > index) {
			best, index = c, c.Applied()
		}
	}
	return best, index
}

// Mark notes that the run reached a named state; Least may demand it.
func (c *Cluster) Mark(name string) { c.Judge.Marks[name]++ }

// Within is a limit of milliseconds, widened by what the world itself may be late.
func (c *Cluster) Within(d time.Duration) int64 { return int64(d + c.World.Slack()) }

// watchMasters checks the tables of each new master.
func (c *Cluster) watchMasters() {
	const retries, pause = 5, 20 * time.Millisecond
	var check func(e event.Event, left int)
	check = func(e event.Event, left int) {
		serving, _ := c.Judge.Serving(e.Node)
		if c.World.Host() == "sim" && serving == e.Epoch && !c.Promises.CheckTables(e.Node) && left > 0 {
			c.After(pause, func() { check(e, left-1) })
		}
	}
	c.Each(event.Serving, func(e event.Event) bool { return setup.IsBroker(e.Node) }, func(e event.Event) {
		c.Promises.CheckOffsets(e.Node, e.Epoch)
		check(e, retries)
	})
}
