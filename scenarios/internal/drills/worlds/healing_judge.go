package worlds

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/controller"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/steps"
	"lockstep/storage"
)

// unhealed says why a node's loss still counts, or is "". The model ends a loss when the node has noted that,
// so its word is needed. checkDoubt and awaitHealed keep it from gaining by a doubt that has no reason.
func unhealed(r *harness.Run, name string) string {
	var e faultmodel.Evidence
	switch m := r.World.Machine(name).(type) {
	case *controller.Controller:
		e = faultmodel.Evidence{Whole: true, Member: ready(m.Conditions()) && notVoting(r) == ""}
	case *broker.Broker:
		e = evidenceOf(r, name, m)
	}
	if harness.State[dismissals](r).has(name) { // it need not even start
		e = faultmodel.Evidence{Whole: true, Member: notVoting(r) == ""}
	}
	why := faultmodel.Unhealed(e)
	return steps.Unless(why == "", name+" "+why)
}

// dismissals lists the controllers that the operator has removed, and that must therefore not rejoin.
type dismissals struct{ ids []string }

func (d *dismissals) note(audited event.Event) {
	if rest, removed := strings.CutPrefix(audited.Text, wire.ActionRemoveController+" "); removed {
		id, _, _ := strings.Cut(rest, " ")
		d.ids = append(d.ids, id)
	}
}

func (d *dismissals) has(name string) bool {
	return setup.IsController(name) && slices.Contains(d.ids, setup.ControllerID(name))
}

func evidenceOf(r *harness.Run, name string, b *broker.Broker) faultmodel.Evidence {
	e, group, disk := faultmodel.Evidence{Whole: r.Truth.Whole(name), Rejoined: true}, harness.GroupOf(name), r.Disk(name)
	e.Loss, _ = r.Truth.Counted(name)
	_, e.Doubts = disk.DurableSize(storage.NameBrokenClaim)
	if r.Setup.Mode == broker.ModeController {
		e.Member = r.Judge.InSet(group, b.Status().Self) && len(r.Truth.Refresh(group).Set) >= r.Setup.Min
		// A life that repeats a boot can follow its master before it is registered. The controllers distrust it once it is.
		registered := slices.ContainsFunc(b.Conditions(), func(c node.Condition) bool { return c.Name == "registered" && c.OK })
		e.Roleless, e.Rejoined = b.Status().Role == event.RoleNone, r.Truth.Rejoined(name) && registered
		return e
	}
	e.Member = ready(b.Conditions())
	if r.Setup.Mode == broker.ModeDLedger {
		size, _ := disk.DurableSize(storage.NameRaftVote)
		vote, _ := disk.DurableAt(storage.NameRaftVote, 0, int(size))
		e.Doubts = e.Doubts || !bytes.Contains(vote, []byte("\nintact=true\n"))
	}
	return e
}

func ready(conditions []node.Condition) bool {
	return !slices.ContainsFunc(conditions, func(c node.Condition) bool { return c.Ready && !c.OK })
}

// checkDoubt demands a reason for each doubt of a broker about its store. A DLedger member may learn of a rollback late.
func checkDoubt(r *harness.Run, e event.Event) {
	l, _ := r.Truth.Counted(e.Node)
	late := r.Setup.Mode == broker.ModeDLedger && r.Judge.Emptied(e.Node)
	switch {
	case l > faultmodel.NoLoss:
		r.Judge.Checks.Made(checker.DoubtCause)
	case late || r.Truth.Outrun(e.Node):
		r.Judge.Checks.Skips(checker.DoubtCause, true)
	case judge.CopyInterrupted(r.Truth, e):
		judge.Exempt(r.Judge, judge.InterruptedCopy)
	default:
		r.Judge.Checks.Made(checker.DoubtCause)
		r.Fail("members", "needless-doubt", "%s doubts its store, and no fault explains that: %s", e.Node, e.Text)
	}
}

// awaitHealed demands that every loss ends once the faults are over, except that of a disk which still lies.
func (c *chain) awaitHealed() {
	await(c.run, "not-healed", func() (why string) {
		for _, g := range c.state().Groups {
			for _, x := range g.Replicas {
				if x.Loss > faultmodel.NoLoss && x.Loss != faultmodel.ForGood && !x.Lies {
					why = cmp.Or(why, unhealed(c.run, x.Name))
				}
			}
		}
		return why
	})
}

// checkSuccessor asks the election rule whether somebody could win if the master were gone now. Somebody
// must, whenever the model covers that.
func (c *chain) checkSuccessor(e event.Event) {
	r, rec := c.run, c.run.Truth.Refresh(e.Group)
	lead := r.Truth.Node(e.Group, rec.Master)
	if r.Judge.FirstFault == 0 || lead == "" {
		return
	}
	state := c.state()
	standing := slices.DeleteFunc(slices.Clone(r.Truth.Brokers(e.Group)), func(id ha.BrokerID) bool {
		return id == rec.Master || state.Loss(r.Truth.Node(e.Group, id)) > faultmodel.NoLoss
	})
	outrun := func(name string) bool { return setup.GroupOf(name) == e.Group && r.Truth.Outrun(name) }
	if owesSuccessor(c.model, state, lead, outrun) && len(controller.Successors(rec, standing)) == 0 {
		r.Fail("members", "no-successor", "if %s were gone now, none of the brokers %v could win: the set is %v, and %v are retained", lead, standing, rec.Set, rec.Retained)
	}
}

// owesSuccessor reports whether the model covers the loss of a master. A replica that retention has outrun has
// discarded its log, and its new copy does not count yet.
func owesSuccessor(model *faultmodel.Settings, state *faultmodel.State, master string, outrun func(name string) bool) bool {
	losses := faultmodel.Losses{}
	for _, g := range state.Groups {
		for _, x := range g.Replicas {
			if x.Loss == faultmodel.NoLoss && outrun(x.Name) {
				losses[x.Name] = faultmodel.DiskLoss
			}
		}
	}
	losses[master] = faultmodel.ForGood
	return faultmodel.Covers(model, state, losses)
}
