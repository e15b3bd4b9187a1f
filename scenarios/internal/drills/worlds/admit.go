package worlds

import (
	"cmp"
	"slices"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/sim"
)

// What the fault model has done with a step, as a rare state.
const (
	modelMark     = "fault beyond the model "
	sparedMark    = modelMark + string(faultmodel.Refuse)
	delayedMark   = modelMark + string(faultmodel.Delay)
	shortenedMark = modelMark + string(faultmodel.Shorten)
)

// admit is the only gate of a step. It does as the fault model says, and returns what may strike now, or nil.
func (c *chain) admit(f faultmodel.Fault) *sim.Fault {
	return c.admitAimed(f, func() []string { return f.Nodes })
}

// admitAimed is admit for targets that may change while the fault waits.
func (c *chain) admitAimed(f faultmodel.Fault, targets func() []string) *sim.Fault {
	w := c.run.World
	ask := func() faultmodel.Verdict {
		f.Nodes = targets()
		return faultmodel.Admit(c.model, c.state(), f)
	}
	waitsSince := map[faultmodel.Reason]int64{}
	for {
		v := ask()
		switch v.Action {
		case faultmodel.Allow:
			if len(waitsSince) > 0 {
				c.run.Mark(delayedMark)
			}
			return &f.Fault
		case faultmodel.Replace, faultmodel.Shorten:
			f = v.With
			c.run.Mark(modelMark + string(v.Action))
			continue
		case faultmodel.Delay:
			waitsSince[v.Reason] = cmp.Or(waitsSince[v.Reason], w.Now())
			left := int64(v.Patience) - (w.Now() - waitsSince[v.Reason])
			if left > 0 && c.wait(v, left, func() bool { return ask().Reason == v.Reason }) {
				continue
			}
		case faultmodel.Refuse:
		}
		c.leaveOut(string(v.Reason))
		return nil
	}
}

// wait runs the world until the model is to be asked again. It reports false if that has no use.
func (c *chain) wait(v faultmodel.Verdict, most int64, holds func() bool) bool {
	w := c.run.World
	if v.Pause > 0 {
		return w.Run(w.Now() + int64(v.Pause))
	}
	return w.RunWhile(w.Now()+most, holds)
}

// admits is admit for a verb that takes something from nodes, which are then away for a time.
func (c *chain) admits(verb sim.FaultKind, away time.Duration, nodes ...string) bool {
	return c.admit(faultOf(verb, away, nodes...)) != nil
}

func faultOf(verb sim.FaultKind, lasts time.Duration, nodes ...string) faultmodel.Fault {
	return faultmodel.Fault{Fault: sim.Fault{Kind: verb, For: int64(lasts), Nodes: nodes}}
}

func (c *chain) leaveOut(why string) {
	c.leftOut = why
	c.run.Mark(sparedMark)
}

// state describes the world to the fault model, without the losses from which it has healed.
func (c *chain) state() *faultmodel.State {
	r := c.run
	w := &faultmodel.State{Now: r.World.Now(), Until: c.until,
		AllVote:     notVoting(r) == "" && !spareLacksItsVote(r) && harness.State[repairJudge](r).controller == "",
		Controllers: harness.Names(r.Setup.Controllers, harness.ControllerNode),
		Front:       []string{harness.ProducerNode(0), harness.NamesrvNode(0)},
	}
	for _, f := range c.faults {
		if f.For == 0 && f.Kind.Lasts() && !f.Ended {
			w.Lasting = append(w.Lasting, f)
		}
	}
	for g := range r.Setup.Groups {
		w.Groups = append(w.Groups, c.groupState(g))
	}
	w.Unaccounted = slices.ContainsFunc(append(replicasOf(r, 0), w.Controllers...), r.Judge.Damaged)
	return w
}

func replicasOf(r *harness.Run, group int) []string {
	return harness.Names(r.Setup.Replicas, func(i int) string { return harness.BrokerNode(group, i) })
}

func (c *chain) groupState(g int) (out faultmodel.Group) {
	r, name := c.run, harness.GroupName(g)
	replicas, record := replicasOf(r, g), r.Truth.Refresh(name)
	for _, n := range replicas {
		out.Replicas = append(out.Replicas, c.replicaState(n))
	}
	waits := func(n string) bool { return unhealed(r, n) != "" }
	if epoch, forgot := c.forgot[name]; forgot && record.Epoch > epoch && !slices.ContainsFunc(replicas, waits) {
		delete(c.forgot, name)
	}
	_, out.Forgotten = c.forgot[name]
	out.StaleID = len(record.Members) > r.Setup.Brokers()
	return out
}

func (c *chain) replicaState(name string) faultmodel.Replica {
	r := c.run
	if l, since := r.Truth.Counted(name); (l > faultmodel.NoLoss || since > 0) && unhealed(r, name) == "" {
		r.Truth.Forgive(name)
	}
	if r.Truth.Outrun(name) && unhealed(r, name) == "" {
		r.Truth.EndOutrun(name)
	}
	x := faultmodel.Replica{Name: name, Up: r.BrokerAt(name) != nil, Exposure: judge.ExposureOf(r.Truth, name)}
	x.Full = judge.Faults(r.Truth).Suffered(name, faultmodel.FillsDisk, faultmodel.Lately(r.World.Now()))
	x.Loss, x.Since = r.Truth.Counted(name)
	for _, f := range c.faults {
		if armed := f.When.DiskStep > 0 && f.Fired == 0 && f.Refused == ""; armed && f.Nodes[0] == name {
			x.Loss = max(x.Loss, r.Truth.LossOf(f, name))
		}
	}
	if slices.Contains(r.Gone, name) {
		x.Loss = faultmodel.ForGood
	}
	return x
}

// forget notes that the controllers have lost the records of all groups.
func (c *chain) forget() {
	for g := range c.run.Setup.Groups {
		c.forgot[harness.GroupName(g)] = c.run.Truth.Refresh(harness.GroupName(g)).Epoch
	}
}
