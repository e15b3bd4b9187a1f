package fencing

import (
	"fmt"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, forgedAck)

// forgedAck lets a stranger take a dead slave's place.
var forgedAck = &harness.Drill{
	ID: "M-forged-ack", Name: "forged-ack", Brief: "A false slave acknowledges what it never got",
	Economy: harness.Frugal,
	Story:   "A slave dies and a stranger takes its name: it greets the master as this very life of the slave, with an empty log, and acknowledges more than it was ever sent. The master cuts it off, and nothing is acknowledged that the set does not hold (P8).",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 2)
		s.NotCatchup, s.HeartbeatTimeout = 8*time.Second, 10*time.Second
	},
	Begin: func(r *harness.Run) {
		forge(r, func() *forger { return fakeSlave(r) })
		r.Stage("forged-ack", func(f *sim.Fault) {
			r.Victim = r.IDOf(r.One("@slave/a/0"))
			r.Strike(sim.CrashExit, time.Duration(f.For), r.One("@slave/a/0"))
			release(r, time.Duration(f.For)-time.Second)
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("forged-ack", c.Between(2*time.Second, 5*time.Second), c.Drawn(6*time.Second, 14*time.Second), 0)}
	},
	Chaos: int64(40 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{Name: "the forger is cut off", Text: "the master ends the session on which more is acknowledged than was sent", Check: func(r *harness.Run) string {
			if r.Judge.Count(event.FrameRejected, func(e event.Event) bool { return strings.HasPrefix(e.Text, "acknowledgement of ") }) == 0 {
				return "no acknowledgement was rejected"
			}
			return ""
		}},
		{Name: "nothing on its word", Text: "while the slave is down nothing is acknowledged with it in the set", Check: func(r *harness.Run) string {
			shrunk, ok := steps.Shrunk(r)
			if until := r.World.Now(); r.Judge.FirstFault > 0 {
				if ok {
					until = shrunk.At
				}
				if back, found := r.Judge.First(event.Started, func(e event.Event) bool { return e.At > r.Judge.FirstFault && r.IDOf(e.Node) == r.Victim }); found {
					until = min(until, back.At)
				}
				if n := steps.AcksBetween(r, harness.GroupName(0), r.Judge.FirstFault+int64(200*time.Millisecond), until-1); n > 0 {
					return fmt.Sprintf("%d sends were acknowledged", n)
				}
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// fakeSlave claims to be the victim's registered life.
func fakeSlave(r *harness.Run) *forger {
	m := r.One("@master/a")
	rec := r.Truth.Refresh(harness.GroupName(0))
	self := ha.Incarnation{}
	for i := range rec.Members {
		if rec.Members[i].ID == r.Victim {
			self = rec.Members[i].Incarnation()
		}
	}
	o := r.Setup.View().Broker(forgerNode)
	say := func(h wire.Replica) []wire.Frame {
		h.Term, h.Epoch = rec.Epoch, rec.Epoch
		return []wire.Frame{{Link: wire.Replication, Replica: &h}}
	}
	return &forger{link: wire.Replication, targets: []string{harness.Addr(m, harness.HAPort)}, hold: true,
		greet: func() []wire.Frame {
			return say(wire.Replica{Kind: wire.ReplicaHello, Cluster: harness.ClusterName, Group: harness.GroupName(0), Self: self, Nonce: 1,
				SegmentBytes: r.Setup.SegmentBytes, PropCRC: o.EnabledAppendPropCRC, Class: r.Setup.Class})
		},
		react: func(f *wire.Frame) []wire.Frame {
			switch f.Replica.Kind {
			case wire.ReplicaWelcome:
				return say(wire.Replica{Kind: wire.ReplicaStart})
			case wire.ReplicaAppend:
				return say(wire.Replica{Kind: wire.ReplicaAck, Offset: 1 << 40, Class: r.Setup.Class})
			}
			return nil
		}}
}
