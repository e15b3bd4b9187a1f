package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/decide"
	"lockstep/node"
	"lockstep/sim"
	"lockstep/sim/testbed/diagram"
	"lockstep/sim/testbed/report"
	"lockstep/storage/vfs"
)

const restartPause = 500 * time.Millisecond

// run is one world.
type run[M any] struct {
	sim.Deaf
	test       *Test[M]
	plan       *sim.Plan
	names      []string
	unreliable bool
	faultsEnd  time.Duration
	until      time.Duration // see job

	world       *sim.World
	nemesis     *nemesis
	scout       *scout
	noise       *noise
	rivalry     *rivalry // nil unless the plan asks for it
	applied     tally
	lastMessage messageID
	fates       map[messageID]fate // of messages on their way
	exits       map[string]string  // why each node last went down
	retired     map[string]bool    // servers that wait for Env.Launch
	absent      []string           // servers that stay down or cut off in the degraded phase

	storm     stormWatch
	handlers  *handlerLog // nil unless the run is compared with another
	history   history
	reached   []string
	culprit   string // the first message after the run has left the steps of an earlier one
	narrating bool
	lanes     *diagram.Recorder // nil unless the run is drawn
	record    *record           // likewise
	findings  []checker.Finding
	report    *report.Report
}

// play runs a plan. It calls prepare before the world starts.
func (t *Test[M]) play(plan *sim.Plan, prepare func(*run[M])) (*run[M], error) {
	set, err := readSettings(plan, t.Duration)
	if err != nil {
		return nil, err
	}
	r := &run[M]{plan: plan, names: slices.Concat(t.Servers, t.Clients), unreliable: set.unreliable,
		applied: tally{}, fates: map[messageID]fate{}, exits: map[string]string{}, retired: map[string]bool{}}
	r.storm.bounded = set.boundsSteps
	storming.Store(false)
	for _, name := range t.Spares {
		r.retired[name] = true
	}
	if set.rivals {
		r.rivalry = &rivalry{servers: t.Servers, rounds: map[shape]round{}, kinds: map[messageID]shape{}, lateReplies: map[string]bool{}}
	}
	r.nemesis = &nemesis{servers: t.Servers, clients: t.Clients, doom: r.doom}
	r.scout = &scout{nemesis: r.nemesis, up: r.runs, roles: map[string]string{}, lastTo: map[string]string{}, unsynced: map[string][]string{},
		retired: r.retired, declaredRoles: set.declaredRoles, syncs: newSyncWatch()}
	r.nemesis.disks = &disks{nemesis: r.nemesis, toleratesDamage: r.toleratesDamage, show: r.showHarm}
	plain, err := r.nemesis.load(plan)
	if err != nil {
		return nil, err
	}
	r.faultsEnd = endOfFaults(plain, set.duration)
	r.nemesis.scout, r.nemesis.end = r.scout, r.faultsEnd
	if t.Latency != (Latency{}) {
		set.options.Net.Delay = decide.Dist{Lo: int64(t.Latency.Min), Hi: int64(t.Latency.Max)}
	}
	r.world = sim.New(set.options, plain)
	defer r.world.Close()
	r.history.world = r.world
	r.noise = &noise{world: r.world, rates: set.rates, latest: set.latest,
		counts: map[[2]string]int64{}, calls: map[[2]string]int64{}}
	for _, name := range r.names {
		r.add(name)
	}
	r.world.Observe(r)
	r.nemesis.start(r.world)
	prepare(r)
	r.test = t.forOneWorld(Settings{r.noise}) // inside the world, where crypto/rand is seeded
	r.world.At(int64(r.faultsEnd), r.heal)
	if end := r.faultsEnd + coolDown; r.until > 0 && r.until < end {
		r.world.Run(int64(r.until))
	} else if r.world.Run(int64(end)) {
		r.awaitRecovery()
	}
	r.record.finish()
	r.judge()
	return r, nil
}

func (r *run[M]) add(name string) {
	r.world.Add(sim.NodeSpec{Name: name,
		Boot: func(l sim.Life) (node.Machine, sim.Doer, error) {
			m := newMachine(r, l)
			r.scout.stepDown(name)
			return m, m, nil
		},
		BeforeDisk: func(op vfs.Op, fails error) {
			if m := r.machine(name); m != nil && changesDisk(op.Kind) {
				m.beforeChange(op, fails)
			}
		},
		SpoilDisk: func(op vfs.Op) vfs.Fault {
			if m := r.machine(name); m != nil {
				return m.spoilDisk(op)
			}
			return vfs.Fault{}
		},
		Supervise: func(int) (int64, bool) { return int64(restartPause), true }})
}

func changesDisk(k vfs.OpKind) bool {
	switch k {
	case vfs.OpCreate, vfs.OpWrite, vfs.OpSync, vfs.OpTruncate, vfs.OpAllocate, vfs.OpRemove, vfs.OpRename, vfs.OpMkdir, vfs.OpSyncDir:
		return true
	}
	return false
}

func (r *run[M]) now() time.Duration { return time.Duration(r.world.Now()) }

// machine is nil while the node is down.
func (r *run[M]) machine(name string) *machine[M] {
	m, _ := r.world.Machine(name).(*machine[M])
	return m
}

func (r *run[M]) runs(name string) bool {
	m := r.machine(name)
	return m != nil && m.running()
}

func (r *run[M]) doom(name string) {
	if m := r.machine(name); m != nil {
		m.doom()
	}
}

// running is what the checks see.
func (r *run[M]) running() map[string]Node[M] {
	running := make(map[string]Node[M], len(r.names))
	for _, name := range r.names {
		if m := r.machine(name); m != nil && m.visible() && !r.retired[name] {
			running[name] = m.user
		}
	}
	return running
}

func (r *run[M]) checkInvariant() {
	if r.test.Invariant == nil {
		return
	}
	if err := r.test.Invariant(r.running()); err != nil {
		r.world.Fail("", "invariant", err.Error())
	}
}

func (r *run[M]) role(name, text string, leads bool) {
	isNew := r.scout.role(name, text, leads)
	text = cmp.Or(text, "idle")
	if isNew {
		r.narrate(name, "is "+text)
	}
	switch {
	case r.lanes == nil:
	case leads:
		r.lanes.Enter(name, diagram.Leading, text)
	default:
		r.lanes.Enter(name, diagram.Following, text)
	}
}

// narrate prints an event among the nodes' own output.
func (r *run[M]) narrate(node, text string) {
	if r.narrating {
		fmt.Printf("%10.6fs %s: %s\n", r.now().Seconds(), node, text)
	}
}

// OnFault narrates a fault, and notes who loses its page cache.
func (r *run[M]) OnFault(f *sim.Fault, ended bool) {
	if !ended && (f.Kind == sim.PowerLoss || f.Kind == sim.WipeDisk) {
		for _, name := range f.Nodes {
			r.scout.syncs.lostCache(name)
		}
	}
	if ended {
		r.narrate("fault", diagram.FaultName(f)+" ends")
	} else {
		r.narrate("fault", diagram.FaultName(f))
	}
}

// OnLife notes why a node went down.
func (r *run[M]) OnLife(l sim.LifeChange) {
	switch l.Phase {
	case sim.Up:
		r.narrate(l.Node, "starts")
	case sim.Down:
		r.exits[l.Node] = l.Reason
		r.narrate(l.Node, "is down: "+l.Reason)
	}
}

func (r *run[M]) judge() {
	var found []checker.Finding
	for _, f := range r.world.Findings() {
		if f.Node != "" {
			f.Text = f.Node + ": " + f.Text
		}
		found = append(found, checker.Finding{Judge: "world", Name: f.Kind, Text: f.Text + panicFrames(f.Stack), At: f.At})
	}
	stormed := len(found) > 0 && found[0].Name == stormFinding
	if (len(found) == 0 || stormed) && r.test.Model != nil && r.world.Diverged() == nil {
		if len(r.history.ends) > 0 {
			found = append(r.history.judge(*r.test.Model, r.names), found...)
		} else if len(r.findings) == 0 && !stormed && !r.struckEarly() {
			found = []checker.Finding{{Judge: "model", Name: "vacuous", Text: "no operation ended, so the run shows nothing: see Env.Call"}}
		}
	}
	r.findings = append(found, r.findings...) // safety before liveness
	r.report = &report.Report{Seed: r.plan.Seed, Drill: "simtest", Verdict: report.Pass, Hash: fmt.Sprintf("%016x", r.world.Hash()),
		SimulatedSeconds: r.now().Seconds()}
	for _, f := range r.findings {
		r.report.Findings = append(r.report.Findings, f.String())
	}
	if len(r.findings) > 0 {
		r.report.Verdict, r.report.Reason = report.Fail, r.report.Findings[0]
	}
}

// struckEarly reports whether the run had no warm-up. A client that never retries may then finish no operation.
func (r *run[M]) struckEarly() bool { return r.nemesis.struckBefore(warmUp) }

const usualCauses = "Usual causes: ranging over a map; time.Now, time.After or math/rand instead of the Env; goroutines; " +
	"printing or comparing pointers; state that outlives a run, which belongs in NewWorld."

// pinned lists plans of the same run that name each draw of one kind, best first.
func (r *run[M]) pinned(kind drawKind) []string {
	plan := r.noise.pin(*r.plan, kind)
	if kind != drawnFaults {
		return []string{plan.Format()}
	}
	anchored := plan
	anchored.Faults = r.nemesis.anchored()
	return []string{anchored.Format(), plan.Format()}
}

// answer does one job.
func (t Test[M]) answer(j job) (a answer, err error) {
	var steps sim.StepLog
	again := func(prepare func(*run[M])) (*run[M], error) {
		plan, err := sim.ParsePlan(j.Plan) // a run writes into its plan
		if err != nil {
			return nil, err
		}
		return t.play(plan, func(r *run[M]) {
			r.storm.bounded = r.storm.bounded || j.Bounded
			prepare(r)
		})
	}
	r, err := again(func(r *run[M]) {
		r.narrating, r.until = j.Narrate, j.Until
		if j.Twice {
			r.world.Keep(&steps)
		}
		if j.Twice || j.Digests {
			r.handlers = &handlerLog{expected: j.Expected}
		}
	})
	if err != nil {
		return a, err
	}
	a.Report, a.Idle, a.Reached = r.report, append(r.world.Stale(), r.nemesis.idle()...), r.reached
	a.Applied = r.appliedFaults()
	a.Ended = r.lastEnd()
	if j.Digests {
		a.Digests, a.Culprit = r.handlers.digests, r.handlers.culprit
	}
	if len(r.findings) > 0 && r.findings[0].Judge != "liveness" {
		a.At = time.Duration(r.findings[0].At)
	}
	if len(r.findings) > 0 {
		a.Disks = r.nemesis.disks.summary(cmp.Or(a.At, r.now()))
	}
	a.Chooses = slices.ContainsFunc(r.noise.drawn, func(c decide.Choice) bool { return kindOfSite(c.Site.Name) == drawnChoices })
	if j.Pin != "" {
		a.Plans = r.pinned(j.Pin)
	} else if j.Partitions {
		a.Plans = partitionsFor(*r.plan, r.noise.losses)
	}
	if j.Twice {
		second, err := again(func(second *run[M]) {
			second.world.Compare(&steps)
			second.handlers = &handlerLog{expected: r.handlers.digests}
		})
		if err != nil {
			return a, err
		}
		hints := second.handlers.culprit + usualCauses
		if d := second.world.Diverged(); d != nil {
			return lost("the code is not deterministic: a second run differs.\n%s\nIts %s", hints, strings.TrimSpace(d.String()+second.culprit)), nil
		} else if second.report.Hash != r.report.Hash || second.report.Reason != r.report.Reason {
			return lost("the code is not deterministic: one run ends with %q, and a second with %q.\n%s", r.report.Reason, second.report.Reason, hints), nil
		}
	}
	if j.Draw {
		a.Page, a.Chain, err = r.draw(j.Title, again)
	}
	return a, err
}
