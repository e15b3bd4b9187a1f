package controllers

import (
	"fmt"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, quorumLoss)

// quorumLoss isolates a majority of the controllers, then breaks a broker.
var quorumLoss = &harness.Drill{
	ID: "A8", Name: "controller-quorum-loss", Brief: "The controllers lose their majority",
	Economy: harness.Frugal,
	Story:   "A majority of the controllers dies or is isolated, each by itself; then a master or a slave dies, and an operator asks those that are left to elect; then all heals. Without quorum nobody is elected and no set changes, and the minority says why; with lease off writes go on, those that wait for a dead slave end in unknown, and with required all end by the deadline; afterwards it recovers by itself. Two of five lost is normal service.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		s.Controllers, s.Replicas = harness.Pick(rnd, 3, 5), 3
		s.Throttle = 0
	},
	Needs: steps.Controllers3,
	Begin: func(r *harness.Run) {
		r.Post = r.AddPostman()
		r.RecordEnds()
		r.Stage("ask-minority", func(f *sim.Fault) { askMinority(r, f) })
	},
	Faults: quorumFaults,
	Chaos:  int64(80 * time.Second),
	Least:  checker.Activity{Before: 10, After: 20},
	Assertions: []harness.Assertion{
		{Name: "nothing committed without quorum", Text: "no promotion and no set change while the majority is gone", Check: nothingCommitted},
		{Name: "minority's answer says why", Text: "whoever asks a controller of the minority learns that a quorum is missing", Check: func(r *harness.Run) string {
			return eachAnswer(r, func(a *Answered) string {
				if !strings.Contains(a.Remark, "quorum") {
					return fmt.Sprintf("%s answers %d without a reason: %q", a.From, a.Code, a.Remark)
				}
				return ""
			})
		}},
		{Name: "the minority elects nobody", Text: "an operator's election is refused there, and no second master begins", Check: func(r *harness.Run) string {
			from, to, lost := quorumGap(r)
			if e, ok := r.Judge.First(event.PromotionBegun, func(e event.Event) bool { return e.At > from+int64(time.Second) && e.At < to }); ok && lost {
				return fmt.Sprintf("%s begins epoch %d at %s", e.Node, e.Epoch, harness.Instant(e.At))
			}
			return eachAnswer(r, func(a *Answered) string {
				if a.Code == wire.CodeSuccess || a.Code == wire.CodeMasterStillExist {
					return fmt.Sprintf("%s answers an election with %d %q", a.From, a.Code, a.Remark)
				}
				return ""
			})
		}},
		{Name: "minority loss is normal service", Text: "two of five lost: a dead master is replaced as ever", Check: func(r *harness.Run) string {
			if _, _, lost := quorumGap(r); lost || !steps.MasterStruck(r) {
				return harness.Moot
			}
			if _, ok := steps.ElectedAfterFault(r); !ok {
				return "nobody was elected although a quorum was up"
			}
			return ""
		}},
		{Name: "lease off: writes go on", Text: "a healthy master acknowledges through the whole gap", Check: func(r *harness.Run) string {
			from, to, lost := quorumGap(r)
			if !lost || r.Setup.Lease != broker.LeaseOff || r.Setup.Groups < 2 && brokerStruck(r) {
				return harness.Moot
			}
			group := harness.GroupName(r.Setup.Groups - 1)
			if steps.AcksBetween(r, group, to-int64(10*time.Second), to) == 0 {
				return fmt.Sprintf("nothing acknowledged in the last 10s of a gap of %.0fs", float64(to-from)/1e9)
			}
			return ""
		}},
		{Name: "lease off: all-ack with a dead slave ends in unknown", Text: "a send that waits for a member that died neither succeeds nor fails: nobody can take that member out of the set", Check: unknownWithoutSlave},
		{Name: "required: writes end by the deadline", Text: "nothing is acknowledged after the last grant has run out", Check: func(r *harness.Run) string {
			from, to, lost := quorumGap(r)
			if !lost || r.Setup.Lease != broker.LeaseRequired {
				return harness.Moot
			}
			for g := range r.Setup.Groups {
				if n := steps.AcksBetween(r, harness.GroupName(g), from+int64(r.Setup.LeaseDuration)+r.Within(100*time.Millisecond), to); n > 0 {
					return fmt.Sprintf("%d sends acknowledged after the lease must have ended", n)
				}
			}
			return ""
		}},
		{Name: "recovers by itself", Text: "when the majority is back, and before anything else is healed, a leader is elected and every group acknowledges again", Check: func(r *harness.Run) string {
			_, to, lost := quorumGap(r)
			if !lost {
				return harness.Moot
			}
			until := r.Healed - 1 // then everything is healed for it
			if _, ok := r.Judge.First(event.LeaderChanged, func(e event.Event) bool { return e.At > to && e.At < until && e.Broker > 0 }); !ok {
				return "no controller leads after the gap"
			}
			for g := range r.Setup.Groups {
				if steps.AcksBetween(r, harness.GroupName(g), to, until) == 0 {
					return harness.GroupName(g) + " acknowledged nothing after the gap"
				}
			}
			return ""
		}},
	},
}

// quorumFaults takes controllers away, in most runs a majority, with or without their
// leader, and then a broker.
func quorumFaults(c *harness.Cast) []*sim.Fault {
	lose := []string{"@follower/0", harness.Pick(c.Rnd, "@leader", "@leader", "@follower/1")}
	if c.Setup.Controllers == 5 && c.Rnd.Chance(2, 3) {
		lose = append(lose, "@follower/2")
	}
	begin, lasts := c.Between(2*time.Second, 5*time.Second), c.Drawn(35*time.Second, 45*time.Second)
	gone := harness.Strike(harness.Pick(c.Rnd, sim.CrashSilent, sim.CrashExit, sim.Pause), begin, lasts, lose...)
	if c.Rnd.Chance(1, 3) {
		gone = harness.Isolate(begin, lasts, lose...)
	}
	faults := []*sim.Fault{gone, harness.Stage("ask-minority", harness.At(11*time.Second), 0, 0)}
	victim := harness.Pick(c.Rnd, "", "@master/a", "@slave/a/0")
	if len(lose) <= c.Setup.Controllers/2 { // a quorum is left, and has something to do
		victim = "@master/a"
	}
	if victim != "" {
		faults = append(faults, harness.Strike(sim.CrashSilent, c.Between(15*time.Second, 22*time.Second), lasts, victim))
	}
	return faults
}

// quorumGap is when the controllers had no majority, from the plan.
func quorumGap(r *harness.Run) (from, to int64, lost bool) {
	f := r.FirstFault()
	n := strings.Count(f.Text, "@leader") + strings.Count(f.Text, "@follower/")
	return f.When.At, f.When.At + f.For, n > r.Setup.Controllers/2
}

// nothingCommitted finds a change of a record while no majority was there.
func nothingCommitted(r *harness.Run) string {
	from, to, lost := quorumGap(r)
	if !lost {
		return harness.Moot
	}
	for i := range r.Judge.Roles {
		if at := int64(r.Judge.Roles[i].At * 1e9); at > from+int64(time.Second) && at < to {
			return fmt.Sprintf("%s set %s epoch %d committed at %.1fs", r.Judge.Roles[i].Group, r.Judge.Roles[i].Set, r.Judge.Roles[i].Epoch, float64(at)/1e9)
		}
	}
	return ""
}

// struckAt is when the plan hits group a's broker of that role, 0 never.
func struckAt(r *harness.Run, role string) int64 {
	for _, f := range r.Plan.Faults {
		if strings.HasPrefix(f.Text, harness.ActPrefix) && strings.HasSuffix(f.Text, " "+role) {
			return f.When.At
		}
	}
	return 0
}

// brokerStruck reports whether the plan hits a broker.
func brokerStruck(r *harness.Run) bool {
	return struckAt(r, "@master/a") > 0 || struckAt(r, "@slave/a/0") > 0
}

// unknownWithoutSlave looks at how sends to the group of the dead slave ended.
func unknownWithoutSlave(r *harness.Run) string {
	_, to, lost := quorumGap(r)
	dead := struckAt(r, "@slave/a/0")
	if !lost || dead == 0 || !r.Setup.All || r.Setup.Lease != broker.LeaseOff {
		return harness.Moot
	}
	// What it had acknowledged before it died may still be told.
	return r.OnlyUnknown(dead+int64(r.Setup.SlaveTimeout+2*time.Second), to)
}

// Answered is what a controller of the minority said to an operator.
type Answered struct {
	From   string
	At     int64
	Code   int32
	Remark string
}

// askEvery is how often the operator of A8 asks; askSettled is how long after its
// majority is gone a controller may not know it yet.
const (
	askEvery   = 5 * time.Second
	askSettled = 5 * time.Second
)

// askMinority is the operator who wants a master: for anybody, and for each broker of
// group a in turn, again and again while the majority is gone.
func askMinority(r *harness.Run, _ *sim.Fault) {
	_, to, _ := quorumGap(r)
	turn := 0
	var ask func()
	ask = func() {
		if r.World.Now() > to-int64(time.Second) {
			return
		}
		h := wire.ElectMasterRequest{ClusterName: harness.ClusterName, BrokerName: harness.GroupName(0), BrokerID: ha.NoBroker}
		if turn%2 == 1 {
			h.BrokerID, h.DesignateElect = r.IDOf(harness.BrokerNode(0, turn/2%r.Setup.Replicas)), true
		}
		turn++
		r.Operator("tries to make each controller elect a new master of " + harness.GroupName(0))
		for i := range r.Setup.Controllers {
			name := harness.ControllerNode(i)
			r.Post.Post(harness.Addr(name, harness.ControllerPort), wire.NewRequest(wire.ReqElectMaster, 0, h, nil), func(f *wire.Frame) {
				harness.State[MinorityLog](r).Answers = append(harness.State[MinorityLog](r).Answers, Answered{From: name, At: r.World.Now(), Code: f.Head.Code, Remark: f.Head.Remark})
			})
		}
		r.After(askEvery, ask)
	}
	if _, _, lost := quorumGap(r); lost {
		ask()
	}
}

// eachAnswer looks at every answer of the minority.
func eachAnswer(r *harness.Run, wrong func(a *Answered) string) string {
	from, to, lost := quorumGap(r)
	if !lost {
		return harness.Moot
	}
	n := 0
	for i := range harness.State[MinorityLog](r).Answers {
		a := &harness.State[MinorityLog](r).Answers[i]
		if a.At < from+int64(askSettled) || a.At >= to {
			continue
		}
		n++
		if why := wrong(a); why != "" {
			return why + " at " + harness.Instant(a.At)
		}
	}
	if n == 0 {
		return "no controller of the minority answered"
	}
	return ""
}

// MinorityLog holds what controllers without a quorum answered.
type MinorityLog struct{ Answers []Answered }
