package failover

import (
	"fmt"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, lastStanding)

// lastStanding kills every new master before a slave has joined it.
var lastStanding = &harness.Drill{
	ID: "P-last-standing", Name: "last-standing", Brief: "Two masters die in a row",
	Economy: harness.Frugal,
	Story: "The master dies, and its successor before any slave has joined it: the set is {successor}, below the floor. " +
		"The others hold everything acknowledged and stay electable, so one of them leads, and confirm stood still meanwhile (P6).",
	Pin: func(rnd *prng.Source, s *harness.Setup) { steps.Trio(rnd, s, 3, 3, 5) },
	Begin: func(r *harness.Run) {
		r.Stage("last-standing", func(f *sim.Fault) {
			first := r.One("@master/a")
			kind := steps.PickKind(f.Arg)
			r.On(event.Elected, func(e event.Event) bool { return e.Group == harness.GroupName(0) }, func(event.Event) {
				second := r.One("@master/a")
				r.On(event.BarrierAppended, func(e event.Event) bool { return e.Node == second }, func(event.Event) {
					r.Mark("alone")
					r.Strike(kind, time.Duration(f.For), second)
				})
			})
			r.Strike(kind, time.Duration(f.For), first)
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		when, down := c.Between(2*time.Second, 6*time.Second), c.Drawn(45*time.Second, 55*time.Second)
		return []*sim.Fault{harness.Stage("last-standing", when, down, c.Rnd.Between(0, 2))}
	},
	Chaos: int64(80 * time.Second),
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{"alone"}},
	Assertions: []harness.Assertion{
		{
			Name: "a retained member leads",
			Text: "after the successor died alone, a member removed below the floor is elected",
			Check: func(r *harness.Run) string {
				e, ok := r.Judge.First(event.Elected, func(e event.Event) bool { return e.At > r.Judge.FirstFault && e.Text == "retained" })
				if ok && len(e.Set) == 1 {
					return ""
				}
				if s := joinedInTime(r); s != "" {
					return harness.Moot
				}
				return "nobody was elected from the retained members"
			},
		},
		{
			Name:  "confirm is frozen below the floor",
			Text:  "while the committed set is below the floor no master's confirm offset moves",
			Check: confirmStaysFrozen,
		},
		{
			Name: "nothing acknowledged below the floor",
			Text: "a set of one acknowledges nothing",
			Check: func(r *harness.Run) string {
				for i := range r.Judge.Roles {
					c := &r.Judge.Roles[i]
					from, to := int64(c.At*1e9), r.World.Now()
					if i+1 < len(r.Judge.Roles) {
						to = int64(r.Judge.Roles[i+1].At * 1e9)
					}
					n := acksIn(r, c.Group, c.Epoch, from+int64(time.Millisecond), to-int64(time.Millisecond))
					if len(harness.ParseSet(c.Set)) < r.Setup.Min && n > 0 {
						return fmt.Sprintf("%d sends acknowledged in epoch %d with set %s", n, c.Epoch, c.Set)
					}
				}
				return ""
			},
		},
		steps.NoLoss,
	},
}

// joinedInTime describes a set in which a slave had joined the successor before that died, or returns "". After
// such a set, nobody has to be elected from the retained members.
func joinedInTime(r *harness.Run) string {
	e, ok := steps.ElectedAfterFault(r)
	if !ok {
		return ""
	}
	down := diedAfter(r, r.Truth.Node(e.Group, e.Broker), e.At)
	grown := func(x event.Event) bool { return x.Epoch == e.Epoch && x.At < down && len(x.Set) > 1 }
	if x, ok := r.Judge.First(event.SetAltered, grown); ok {
		return fmt.Sprintf("set %v was committed at %s", x.Set, harness.Instant(x.At))
	}
	return ""
}

// confirmStaysFrozen demands that a master's confirm offset does not move while its set is below minInSyncReplicas.
func confirmStaysFrozen(r *harness.Run) string {
	frozen := map[string]event.Event{}
	for i := range r.Judge.Events {
		e := &r.Judge.Events[i]
		switch e.Kind {
		case event.ConfirmFrozen:
			frozen[e.Node] = *e
		case event.Started, event.Demoted:
			delete(frozen, e.Node)
		case event.ConfirmThawed:
			if f, ok := frozen[e.Node]; ok && f.Epoch == e.Epoch && e.Off != f.Off {
				return fmt.Sprintf("%s froze at %d and thawed at %d in epoch %d", e.Node, f.Off, e.Off, e.Epoch)
			}
			delete(frozen, e.Node)
		}
	}
	return ""
}

// acksIn counts SEND_OK of one epoch of a group in [from, to].
func acksIn(r *harness.Run, group string, epoch int32, from, to int64) int {
	n := 0
	for i := range r.Judge.AckLog {
		a := &r.Judge.AckLog[i]
		if a.Group == group && int32(a.Epoch) == epoch && a.At >= from && a.At <= to {
			n++
		}
	}
	return n
}

// diedAfter is when the node next went down after an instant; the end of the run
// when it did not.
func diedAfter(r *harness.Run, node string, from int64) int64 {
	for i, l := range r.Judge.Lives {
		if l.Node == node && l.Phase == sim.Down && r.Judge.LivesAt[i] >= from {
			return r.Judge.LivesAt[i]
		}
	}
	return r.World.Now()
}
