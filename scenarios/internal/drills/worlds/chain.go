package worlds

import (
	"slices"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
)

// chain carries out the steps of a dense world, one after the other.
type chain struct {
	run    *harness.Run
	steps  []step
	faults []*sim.Fault // all that were injected
	model  *faultmodel.Settings
	forgot map[string]ha.MasterEpoch // by group, the epoch in which the controllers lost their record
	past   pastDisks

	awaited cue    // count is what is still missing
	subject string // the broker that the last cue was about
	last    string // the node that was last struck
	leftOut string // why the present step was left out
	until   int64  // when the timed faults are over
}

// beginChain reads the plan's steps and takes over the run's fault phase.
func beginChain(r *harness.Run) {
	c := &chain{run: r, model: setup.ModelOf(&r.Setup), forgot: map[string]ha.MasterEpoch{}}
	c.past = pastDisks{snapshots: map[string]image{}, unmounted: map[string]image{}}
	for _, f := range r.Plan.Faults {
		if !strings.HasPrefix(f.Text, harness.ChainPrefix) {
			c.until = max(c.until, f.When.At+f.For)
			continue
		}
		r.World.Handle(f.Text, func(*sim.Fault) {}) // its place in the plan times it
		s, err := parseStep(f)
		if err != nil {
			r.Fail("plan", "stale", "%s: %v", f.Text, err)
			continue
		}
		c.steps = append(c.steps, s)
		c.beginEarly(s)
	}
	r.Post = r.AddPostman()
	r.ProbeRecords()
	r.ProbeKeys()
	r.JudgeMembers()
	r.Each(event.DamageRepaired, nil, func(e event.Event) { checkCause(r, e) })
	r.Each(event.DiskFailed, nil, c.restartController)
	r.Each(event.Audited, nil, harness.State[dismissals](r).note)
	if r.Setup.Strict {
		r.Each(event.ClaimBroken, nil, func(e event.Event) { checkDoubt(r, e) })
	}
	if r.Setup.Strict && r.Setup.Mode == broker.ModeController {
		r.EachCommit(event.Elected, c.checkSuccessor)
		r.EachCommit(event.SetAltered, c.checkSuccessor)
	}
	for _, kind := range recoveryEvents {
		r.Each(kind, nil, c.see)
	}
	r.Direct(c.play)
}

func (c *chain) see(e event.Event) {
	if c.awaited.count == 0 || c.awaited.name != anyEvent && c.awaited.name != cueName(e.Kind.String()) {
		return
	}
	c.awaited.count--
	if c.subject = e.Node; !harness.IsBroker(e.Node) {
		c.subject = c.run.Truth.Node(e.Group, e.Broker)
	}
}

// play is the fault phase. A finding of the world ends it.
func (c *chain) play() {
	r, w := c.run, c.run.World
	r.AwaitSends(r.Drill.Least.Before)
	for _, s := range c.steps {
		c.await(s.cue)
		if !w.Run(w.Now() + int64(s.after)) {
			return
		}
		r.CheckDerived()
		r.NoteChange()
		done := r.Faults.Step(string(s.verb) + " " + s.target)
		c.leftOut = ""
		c.act(s)
		done(actions[s.verb] == nil, c.leftOut)
	}
	c.mend()
	r.Unattended = true
	if r.Setup.Strict {
		c.awaitHealed()
	}
	repair(r, c.faults)
}

// act carries a step out. The model first decides about its duration, because roles may move while it waits.
func (c *chain) act(s step) {
	timed := c.admit(faultOf(s.verb, s.lasts))
	if timed == nil {
		return
	}
	s.lasts = time.Duration(timed.For)
	if act := actions[s.verb]; act != nil {
		act(c, s)
	} else {
		c.inject(s)
	}
}

// mend waits for the timed faults, judges liveness beside the lasting ones, and ends those too.
func (c *chain) mend() {
	r := c.run
	if !r.World.Run(max(r.World.Now(), c.until)) {
		return
	}
	if len(c.state().Lasting) > 0 {
		r.Load.Idle, r.Unattended = false, true
		c.judgeLiveness()
	}
	r.Load.Idle = false
	for _, f := range c.faults {
		if f.Kind.Lasts() {
			r.End(f)
		}
	}
}

func (c *chain) await(q cue) {
	w, j := c.run.World, c.run.Judge
	c.awaited = q
	switch acks := len(j.AckLog) + q.count; q.name {
	case "":
	case acked:
		defer c.run.Load.HoldFull()()
		w.RunWhile(w.Now()+int64(q.within), func() bool { return len(j.AckLog) < acks })
	default:
		w.RunWhile(w.Now()+int64(q.within), func() bool { return c.awaited.count > 0 })
	}
	c.awaited = cue{}
}

// inject starts a step's fault. A role that nobody plays is left out.
func (c *chain) inject(s step) {
	f := &sim.Fault{Kind: s.verb, For: int64(s.lasts), Arg: s.arg, Text: s.files, When: sim.Trigger{DiskStep: s.diskStep}}
	if f.Kind.Network() {
		if f.Shape, f.Sides = c.sides(s.target); len(f.Sides[0]) == 0 || len(f.Sides[1]) == 0 {
			return
		}
		c.last = f.Sides[0][0]
	} else {
		if f.Nodes = c.resolve(s.target); len(f.Nodes) == 0 {
			return
		}
		c.last = f.Nodes[0]
		c.replaceSlowDisk(f)
	}
	c.strike(f)
}

// strike injects a fault, as far as the fault model allows it.
func (c *chain) strike(f *sim.Fault) { c.fire(c.admit(faultmodel.Fault{Fault: *f})) }

// fire injects a fault that the model has admitted, or nothing for nil.
func (c *chain) fire(f *sim.Fault) {
	if f == nil {
		return
	}
	f.When.At = c.run.World.Now()
	if err := c.run.World.Inject(f); err != nil {
		c.run.Fail("plan", "stale", "%s %s: %v", f.Kind, f.Target(), err)
		return
	}
	c.faults = append(c.faults, f)
	c.extend(time.Duration(f.For))
}

// replaceSlowDisk ends the slowdowns that a lasting one would multiply. An operation that began
// under both could outlast the run.
func (c *chain) replaceSlowDisk(f *sim.Fault) {
	for _, old := range c.faults {
		if f.Kind == sim.DiskSlow && f.For == 0 && old.Kind == sim.DiskSlow && !old.Ended && slices.Contains(old.Nodes, f.Nodes[0]) {
			c.run.End(old)
			c.run.Mark(shortenedMark)
		}
	}
}

// extend makes the fault phase last for at least d more.
func (c *chain) extend(d time.Duration) { c.until = max(c.until, c.run.World.Now()+int64(d)) }
