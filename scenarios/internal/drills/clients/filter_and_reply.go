package clients

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
	"lockstep/storage"
)

var _ = harness.Register(theme, filterAndReply)

const (
	directAccess  harness.Variant = "direct"
	proxiedAccess harness.Variant = "proxy"

	requesterNode = "x2"
	override      = "maxHeldPulls=777"
)

// replies records both ends of request-reply. A reply's body is its number.
type replies struct {
	requester     *harness.Postman
	received      []string
	premature     []string // confirmed before they were received
	lastConfirmed int64
}

// finalConfig is the last master's answer to code 26.
type finalConfig struct{ text string }

var filterAndReply = steps.Scripted(4*time.Second, filterAndReplyAcrossCrash, harness.Drill{
	ID: "M-filter-reply", Name: "filter-and-reply", Brief: "Filters and replies survive a failover", Modes: []broker.Mode{broker.ModeController, broker.ModeDLedger, broker.ModeClassic},
	Economy:  harness.Frugal,
	Story:    "A consumer pulls through an SQL92 filter, a service sends replies, and an operator changes a setting through a slave. The master is killed while the requester is cut off from it.",
	Variants: []harness.Variant{directAccess, proxiedAccess},
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Durable(s)
		s.Mode = harness.Pick(rnd, broker.ModeController, broker.ModeDLedger, broker.ModeClassic)
		s.All, s.Min, s.Count = true, 2, 2
		steps.SetKey(s, "tailIdleMillis", "50") // older messages leave memory
		if s.Is(proxiedAccess) {
			s.Proxies = 1
		}
	},
	Needs: func(s *harness.Setup) string { return steps.Unless(steps.SparesOne(s), "a replica to spare") },
	Begin: func(r *harness.Run) {
		c := harness.State[replies](r)
		c.requester = r.AddRequester(requesterNode, func(f *wire.Frame) { c.received = append(c.received, string(f.Body)) })
	},
	Assertions: []harness.Assertion{
		steps.FilterIsExact,
		steps.Assert("a confirmed reply was received", "a reply succeeds only if its requester has it", func(r *harness.Run) string {
			early := harness.State[replies](r).premature
			return steps.Unless(len(early) == 0, "confirmed before receipt: "+strings.Join(early, ", "))
		}),
		steps.Assert("both resume", "the next master filters and delivers replies; behind a proxy it needs no new heartbeat", func(r *harness.Run) string {
			filtered, replied := steps.LastFiltered(r), harness.State[replies](r).lastConfirmed
			return steps.Unless(min(filtered, replied) > r.Stamp(steps.FaultEnded), "last match at "+harness.Instant(filtered)+", last reply at "+harness.Instant(replied))
		}),
		steps.Assert("the setting survives", "the next master has the changed value", func(r *harness.Run) string {
			return steps.Unless(strings.Contains(harness.State[finalConfig](r).text, "\n"+override+"\n"), "it lacks "+override)
		}),
		steps.NoLoss,
	},
})

func filterAndReplyAcrossCrash(r *harness.Run, lasts time.Duration) {
	c, master := harness.State[replies](r), r.One("@master/a")
	steps.ReadFiltered(r)
	c.send(r, 0)
	r.Post.Post(harness.Addr(r.One("@slave/a/0"), harness.BrokerPort), wire.NewRequest(wire.ReqUpdateBrokerConfig, 0, nil, []byte(override)), nil)
	r.After(500*time.Millisecond, func() { r.Sever(sim.Cut, time.Second, []string{requesterNode}, []string{master}) })
	r.After(time.Second, func() { r.Strike(sim.CrashExit, 500*time.Millisecond, master) })
	r.After(lasts, r.NoteChange) // a paced reader might not pull again
	r.After(lasts+time.Second, func() {
		if addr := steps.MasterAddr(r); addr != "" {
			r.Post.Post(addr, wire.NewRequest(wire.ReqGetBrokerConfig, 0, nil, nil), func(f *wire.Frame) { harness.State[finalConfig](r).text = string(f.Body) })
		}
	})
}

// send sends the n-th reply and schedules the next.
func (c *replies) send(r *harness.Run, n int) {
	if r.Healed == 0 {
		r.After(100*time.Millisecond, func() { c.send(r, n+1) })
	}
	addr, id := steps.MasterAddr(r), strconv.Itoa(n)
	if addr == "" {
		return
	}
	if n == 0 || r.Setup.Proxies == 0 {
		heartbeat := wire.HeartbeatData{ClientID: requesterNode, ProducerDataSet: []wire.ProducerData{{GroupName: "requesters"}}}
		c.requester.Post(addr, wire.NewRequest(wire.ReqHeartbeat, 0, nil, wire.MarshalBody(heartbeat)), nil)
	}
	h := &wire.SendMessageRequest{ProducerGroup: "service", Topic: harness.Topic, DefaultTopic: "TBW102", Properties: string(storage.AppendProperty(nil, wire.PropReplyTo, requesterNode))}
	r.Post.Post(addr, wire.NewRequest(wire.ReqSendReplyV2, 0, h, []byte(id)), func(f *wire.Frame) {
		if f.Head.Code == wire.CodeSuccess {
			if !slices.Contains(c.received, id) {
				c.premature = append(c.premature, id)
			}
			c.lastConfirmed = r.World.Now()
		}
	})
}
