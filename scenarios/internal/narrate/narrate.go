// Package narrate tells a finished run in an operator's words: the cluster, what was injected, and how the
// cluster reacted. It reads only what the judges have kept, so it changes no run.
package narrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim/testbed/report"
)

// narrator goes through a run in the order of time, and follows the nodes' roles.
type narrator struct {
	run     *harness.Run
	moments []moment
	steps   []report.Step
	now     int64
	begun   bool // the first fault has come; the start of the cluster is not told

	leader  string              // of the controllers, or ""
	masters map[string]string   // by group, the last broker that served
	serving map[string]bool     // by broker
	inSync  map[string][]string // by group
	last    map[string]string   // by subject, what was last said of it; see sayNew
	early   event.Event         // the last ElectedEarly, which comes just before its Elected
}

// moment is something to tell. Its words depend on the roles at its time.
type moment struct {
	at   int64
	tell func()
}

// Run tells a run that had a cluster.
func Run(run *harness.Run, rep *report.Report) *report.Narrative {
	n := &narrator{run: run, masters: map[string]string{}, serving: map[string]bool{}, inSync: map[string][]string{}, last: map[string]string{}}
	out := &report.Narrative{Load: load(&run.Setup) + steppedLoad(run), Promise: promise(&run.Setup), SendIntervalMillis: run.Load.Interval.Milliseconds()}
	begins := min(harness.Ready, run.World.Now())
	if len(run.Judge.Struck) > 0 {
		begins = min(begins, run.Judge.Struck[0].At)
	}
	n.at(begins, func() {
		out.Cluster = n.cluster()
		n.begun = true
	})
	// Within one instant, causes come before their effects.
	n.addOperator()
	n.addFaults()
	n.addRestarts()
	n.addLoad()
	for _, e := range run.Judge.Events {
		n.at(e.At, func() { n.react(e) })
	}
	n.addOutages(rep, begins)
	slices.SortStableFunc(n.moments, func(a, b moment) int { return cmp.Compare(a.at, b.at) })
	for _, m := range n.moments {
		n.now = m.at
		m.tell()
	}
	out.Steps = n.steps
	out.StagesFrom = rep.StagesFrom
	if run.Drill.Caveat != nil {
		out.Caveat = run.Drill.Caveat(&run.Setup)
	}
	out.Epochs = epochs(run, begins)
	out.BeforeFaults = beforeFaults(run, begins)
	out.DuringFaults = duringFaults(run)
	for _, s := range run.Queue.Sends {
		if s.Read != checker.Open {
			out.Delivered++
			if s.Copies == 0 && s.Op.Status != checker.Done && run.Judge.Ledger.LossAllowed(s.Op.Key) {
				out.DeliveredThenLost++
			}
		}
		if s.Copies > 0 && s.Op.Status == checker.Unknown {
			out.StoredUnknown++
		}
	}
	return out
}

func (n *narrator) at(at int64, tell func()) { n.moments = append(n.moments, moment{at, tell}) }

func (n *narrator) say(by report.Actor, what string) {
	if n.begun {
		n.steps = append(n.steps, report.Step{At: report.Seconds(n.now), By: by, What: what})
	}
}

// sayNew tells a reaction, unless that was the last thing said of its subject. Nodes repeat themselves and each other.
func (n *narrator) sayNew(subject, what string) {
	if n.last[subject] != what {
		n.last[subject] = what
		n.say(report.ByCluster, what)
	}
}

// addOperator tells an action that is repeated in a row once.
func (n *narrator) addOperator() {
	const prefix = "operator "
	actions := slices.DeleteFunc(slices.Clone(n.run.Judge.Timeline), func(e report.TimelineEntry) bool { return !strings.HasPrefix(e.What, prefix) })
	for len(actions) > 0 {
		first, times := actions[0], 1
		for times < len(actions) && actions[times].What == first.What {
			times++
		}
		what := strings.TrimPrefix(first.What, prefix)
		if times > 1 {
			what += fmt.Sprintf(" (%d times, until %.1fs)", times, actions[times-1].At)
		}
		at := time.Duration(first.At * float64(time.Second)).Round(time.Millisecond)
		n.at(int64(at), func() { n.say(report.ByOperator, what) })
		actions = actions[times:]
	}
}
