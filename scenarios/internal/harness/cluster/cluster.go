package cluster

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/client"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/sim/testbed/report"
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
	Faults     *FaultLog
	Promises   *promise.Watch
	Nodes      []string      // in the order in which they were added
	Covered    []report.Cell // what the faults struck
	Vacant     bool          // see Drill.Vacant
	Gone       []string      // brokers that the healing leaves down
	Healing    bool          // the fault phase is over
	Quiet      bool          // the healed cluster has converged
	Unattended bool          // the faults are all injected, and operators do nothing more

	// Question draws any request to any server, with those that go before it. It is nil unless the world is simulated.
	Question func(rnd *prng.Source, healing bool) (addr string, requests []wire.Frame)
	// Retired, if set, reports a broker that waits for an operator whom the drill does not have. It need not converge.
	Retired func(node string) bool
	// BeyondModel, if set, says why the faults may have left the cluster stuck, or returns "".
	BeyondModel func() string
	// HistoryLost, if set, says when the faults left no node that remembers what was promised. It takes
	// the blame for what the judges find from then on.
	HistoryLost *checker.Finding

	controllers []Node
	moved       map[string]string // nodes that Colocate moved, with their zones
	findings    *[]checker.Finding

	numbered numbering
}

// BudgetExceeded marks a run in which a fault destroyed every copy of acknowledged bytes on purpose.
const BudgetExceeded = "power lost on every page cache"

// New wires a judge and a load to an empty world. Fail appends to findings.
func New(w World, s *setup.Setup, plan *sim.Plan, findings *[]checker.Finding) *Cluster {
	c := &Cluster{Setup: s, World: w, Truth: judge.NewTruth(s), Load: load.NewLoad(s, w.Now), moved: map[string]string{}, findings: findings}
	c.Truth.Attach(w.Now, c.Disk, func(n string) bool { return n != "" && w.Machine(n) != nil }, c.MostApplied)
	c.Judge = judge.NewJudge(s, c.Truth, w.Now)
	c.Hooks = c.Judge.Attach(func(d time.Duration, do func()) { w.At(w.Now()+int64(d), do) }, c.cover)
	if simulated, ok := w.(Simulated); ok {
		judge.WatchSteps(c.Judge, simulated.Busy)
	}
	w.Observe(c.Judge)
	c.Promises = promise.Start(w, s, c.Judge, c.Truth, c, c.Fail)
	c.watchRoles()
	c.Load.OnRead = func(m *client.Received, at int64) { c.Judge.Read(m.Broker, at, m.Log) }
	c.Faults = newFaultLog(c, plan)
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

// Bound counts one check of a bound on speed that a heuristic meets only mostly. A complaint records a miss.
// The caller also checks the bound's hard limit, and calls Fail beyond it.
func (c *Cluster) Bound(judge, name, complaint string) {
	c.Judge.Checks.Made(checker.Check(judge + "/" + name))
	if complaint != "" {
		*c.findings = append(*c.findings, checker.Finding{Judge: judge, Name: name, Text: complaint, At: c.World.Now(), Miss: true})
	}
}

// Stuck records a finding of liveness. It does not blame the product for faults that it need not survive.
func (c *Cluster) Stuck(name, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if c.BeyondModel != nil && c.BeyondModel() != "" {
		name, text = "needs-operator", c.BeyondModel()+". The cluster is "+text
	}
	c.Overdue("liveness", name, "%s", text)
}

// ScanLog shows every message of the drill's topic that a broker has written from off, and
// returns where the log ended.
func (c *Cluster) ScanLog(group string, b ha.BrokerID, off ha.LogOffset, see func(rec *checker.Record)) ha.LogOffset {
	return judge.Written(c.Truth).Scan(group, b, off, func(rec *checker.Record) {
		if string(rec.Topic) == setup.Topic {
			see(rec)
		}
	})
}

// MostApplied is the running controller that applied most of the log, nil when
// none runs, and the index it covers.
func (c *Cluster) MostApplied() (best *controller.Controller, index uint64) {
	lost := c.Judge.LostBranch
	for i := range c.controllers {
		c, ok := c.controllers[i].Machine().(*controller.Controller)
		if ok && (lost == "" || setup.ControllerNode(i) != lost) && (best == nil || c.Applied() > index) {
			best, index = c, c.Applied()
		}
	}
	return best, index
}

// Mark notes that the run reached a named state; Least may demand it.
func (c *Cluster) Mark(name string) { c.Judge.Marks[name]++ }

// Within is a limit of milliseconds, widened by what the world itself may be late.
func (c *Cluster) Within(d time.Duration) int64 { return int64(d + c.World.Slack()) }

// watchRoles checks the tables of each broker that takes up a role.
func (c *Cluster) watchRoles() {
	ofBroker := func(e event.Event) bool { return setup.IsBroker(e.Node) }
	c.Each(event.Serving, ofBroker, func(e event.Event) {
		c.Promises.CheckOffsets(e.Node, e.Epoch)
		c.Promises.Promoted(e.Node)
		c.soon(checker.Tables, func() bool {
			serving, _ := c.Judge.Serving(e.Node)
			return serving != e.Epoch || c.Promises.CheckTables(e.Node, promise.Derivations{})
		})
	})
	c.Each(event.AlterRefused, ofBroker, func(event.Event) { c.CheckDerived() })
	c.Each(event.Following, ofBroker, func(e event.Event) {
		group := setup.GroupOf(e.Node)
		c.soon(checker.ReplicaTables, func() bool {
			if c.Judge.InRole(e.Node) {
				c.Promises.CheckBeliefs(e.Node)
			}
			master := c.Truth.Node(group, c.Truth.Refresh(group).Master)
			return c.serves(master) && c.Promises.CheckReplica(e.Node, master, promise.Derivations{})
		})
	})
}

// serves reports a master in office. The record may still name one that is cutting its log.
func (c *Cluster) serves(node string) bool {
	epoch, _ := c.Judge.Serving(node)
	return epoch != 0
}

// CheckDerived compares what each broker has derived with its log and with its master, where that is possible now.
func (c *Cluster) CheckDerived() {
	rows := promise.Derivations{}
	for _, n := range c.Nodes {
		if !setup.IsBroker(n) || !c.Judge.InRole(n) || c.World.Host() != "sim" {
			continue
		}
		if !c.Promises.CheckTables(n, rows) {
			c.Judge.Checks.Skips(checker.Tables, true)
		}
		c.Promises.CheckBeliefs(n)
		master := c.Truth.Node(setup.GroupOf(n), c.Truth.Refresh(setup.GroupOf(n)).Master)
		if master != n && c.serves(master) && !c.Promises.CheckReplica(n, master, rows) {
			c.Judge.Checks.Skips(checker.ReplicaTables, true)
		}
	}
}

// soon repeats a check in a simulated world until it could be made, for half a second at most. It then counts as skipped.
func (c *Cluster) soon(name checker.Check, check func() (made bool)) {
	const tries, pause = 25, 20 * time.Millisecond
	var try func(left int)
	try = func(left int) {
		switch {
		case c.World.Host() == "sim" && check():
		case c.World.Host() == "sim" && left > 1:
			c.After(pause, func() { try(left - 1) })
		default:
			c.Judge.Checks.Skips(name, true)
		}
	}
	try(tries)
}
