package classic

import (
	"fmt"
	"slices"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, nobodyDecides)

// The slaves that the scripts promote, and the name server that hears both.
const (
	winner  = "a2"
	rival   = "a3"
	referee = "n2"
)

const rivalAck = "acknowledged by the second master and discarded"

// rivalOffsets are the offsets in queue 0 that the second master acknowledged.
type rivalOffsets []int64

var nobodyDecides = &harness.Drill{
	ID: "F2", Name: "nobody-decides", Brief: "Two failover scripts promote two masters",
	Economy: harness.EarlyFaults | harness.ShortPhases,
	Story:   "The master dies and two failover scripts each promote a slave, and those cannot reach each other. The name server accepts both, and both acknowledge different messages at the same queue offsets. No script can prevent it: a name server has no conditional write, does not agree with its peers, and cannot fence the broker it replaces.",
	Pin: func(_ *prng.Source, s *harness.Setup) {
		s.Mode, s.Groups, s.Replicas, s.Namesrvs, s.Rate, s.Queues = broker.ModeClassic, 1, 3, 2, 20, 1
		s.All, s.Count, s.Min, s.Throttle = false, 1, 1, 0
	},
	Needs: func(s *harness.Setup) string {
		return steps.Unless(s.Replicas == 3 && s.Namesrvs >= 2 && s.Copies() == 1, "three replicas, two name servers, and a master that writes alone")
	},
	Begin: func(r *harness.Run) {
		r.Post = r.AddPostman()
		steps.RebuildDiverged(r)
		r.Stage("two-scripts", func(f *sim.Fault) { twoScripts(r, time.Duration(f.For)) })
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("two-scripts", c.Between(0, time.Second), c.Drawn(34*time.Second, 36*time.Second), 0)}
	},
	Chaos:  int64(47 * time.Second),
	Expect: "two-writers", Implied: "served-twice",
	Least: checker.Activity{Before: 20, After: 20, Marks: []string{rivalAck}},
	Assertions: []harness.Assertion{
		{Name: "the name server accepts both", Text: "it routes to each master in turn and refuses neither", Check: func(r *harness.Run) string {
			routed := func(to string) bool {
				return r.Judge.Count(event.RouteChanged, func(e event.Event) bool {
					return e.Node == referee && e.Broker == 0 && e.Text == harness.Addr(to, harness.BrokerPort)
				}) > 0
			}
			return steps.Unless(routed(winner) && routed(rival), "it routed to only one")
		}},
		{Name: "one offset, two messages", Text: "each offset that the replaced master acknowledged holds another message in the surviving log", Check: func(r *harness.Run) string {
			for _, offset := range *harness.State[rivalOffsets](r) {
				if !holdsClientMessage(r, offset) {
					return fmt.Sprintf("offset %d holds no message of the other clients", offset)
				}
			}
			return ""
		}},
		{Name: "the fork is detected", Text: "as a slave again the second master stops, although its epoch list equals the first one's", Check: func(r *harness.Run) string {
			e, _ := r.Judge.First(event.RebuildNeeded, steps.IsDivergence)
			return steps.Unless(e.Node == rival && r.Judge.Marks[steps.Diverged] == 1, "it did not stop")
		}},
		neverTruncates,
	},
}

// holdsClientMessage reports whether the surviving log has a client's message at an offset. Its send may have ended unknown.
func holdsClientMessage(r *harness.Run, offset int64) bool {
	return slices.ContainsFunc(r.Load.Ops, func(op checker.Op) bool {
		return op.Kind == checker.Send && slices.ContainsFunc(r.Final[op.Queue], func(e checker.Entry) bool {
			return e.Offset == offset && e.Key == op.Key
		})
	})
}

// twoScripts promotes both slaves with equal logs. Only the postman reaches the rival, so
// the other clients' history stays subject to every judge.
func twoScripts(r *harness.Run, lasts time.Duration) {
	old := r.One("@master/a")
	r.Sever(sim.Cut, lasts+2*time.Second, []string{rival, referee}, append(r.Resolve("@clients"), steps.Others(r.Resolve("@namesrvs"), referee)...))
	r.Sever(sim.Cut, lasts+2*time.Second, []string{rival}, []string{winner}) // or the second would see the first and wait (R12)
	r.Load.Idle = true
	r.After(time.Second, func() {
		r.SetClassicRole(old, false)
		r.Strike(sim.CrashExit, lasts+2*time.Second, old)
		steps.Promote(r, rival)
	})
	r.On(event.Serving, nil, func(event.Event) { // a real daemon takes longer to get there than a simulated one
		r.Load.Idle = false
		steps.Promote(r, winner)
		sendToRival(r)
	})
	r.After(lasts, func() {
		r.Operator("makes " + rival + " a slave again")
		r.SetClassicRole(rival, false)
		r.Strike(sim.Stop, 3*time.Second, rival)
	})
}

func sendToRival(r *harness.Run) {
	send := wire.SendMessageRequest{ProducerGroup: "script", Topic: harness.Topic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 1}
	steps.EverySecond(r, time.Second, 6*time.Second, func() {
		r.Post.Post(harness.Addr(rival, harness.BrokerPort), wire.NewRequest(wire.ReqSendMessage, 0, send, []byte("rival")), func(f *wire.Frame) {
			if h, err := f.SendResponse(); err == nil && f.Head.Code == wire.CodeSuccess {
				offsets := harness.State[rivalOffsets](r)
				*offsets = append(*offsets, h.QueueOffset)
				r.Mark(rivalAck)
			}
		})
	})
}
