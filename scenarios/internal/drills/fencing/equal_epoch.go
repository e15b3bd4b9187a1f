package fencing

import (
	"fmt"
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

var _ = harness.Register(theme, equalEpoch)

// equalEpoch sends brokers a notice of the epoch in force with another master.
var equalEpoch = &harness.Drill{
	ID: "M-equal-epoch", Name: "equal-epoch", Brief: "Notices name a second master for one epoch",
	Economy: harness.Frugal,
	Story:   "Notices reach every broker that name another master for the epoch in force, with a newer set epoch. An epoch has one master: they are ignored, roles move with a higher epoch alone.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.Trio(rnd, s, 3)
		s.HeartbeatTimeout = 10 * time.Second
	},
	Begin: func(r *harness.Run) {
		forge(r, func() *forger { return fakeNotices(r) })
		r.Stage("equal-epoch", func(f *sim.Fault) {
			r.Victim = r.IDOf(r.One("@slave/a/0"))
			r.Note("forged")
			release(r, time.Duration(f.For))
		})
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("equal-epoch", c.Between(2*time.Second, 5*time.Second), c.Drawn(5*time.Second, 10*time.Second), 0)}
	},
	Chaos: int64(30 * time.Second),
	Least: checker.Activity{Before: 20, After: 20},
	Assertions: []harness.Assertion{
		{Name: "ignored and reported", Text: "brokers say that they ignored a second master of one epoch", Check: func(r *harness.Run) string {
			if r.Judge.Count(event.RequestRefused, func(e event.Event) bool {
				return harness.IsBroker(e.Node) && e.Broker == r.Victim && e.At > r.Stamp("forged")
			}) == 0 {
				return "no broker ignored a notice"
			}
			return ""
		}},
		{Name: "no role moves", Text: "nobody is demoted or elected", Check: func(r *harness.Run) string {
			for i := range r.Judge.Events {
				if e := &r.Judge.Events[i]; e.At > r.Stamp("forged") && e.At < r.Healed && (e.Kind == event.Demoted || e.Kind == event.Elected) {
					return fmt.Sprintf("%s %s at %s", e.Kind, e.Text, harness.Instant(e.At))
				}
			}
			return ""
		}},
		steps.NoLoss,
	},
}

// fakeNotices names the victim master of the epoch in force.
func fakeNotices(r *harness.Run) *forger {
	rec := r.Truth.Refresh(harness.GroupName(0))
	var targets []string
	for _, n := range r.Resolve("@brokers/a") {
		targets = append(targets, harness.Addr(n, harness.BrokerPort))
	}
	n := r.Truth.Node(harness.GroupName(0), r.Victim)
	h := wire.RoleChanged{MasterAddress: harness.Addr(n, harness.BrokerPort), MasterEpoch: rec.Epoch, SyncStateSetEpoch: rec.SetEpoch + 1, MasterBrokerID: r.Victim, BrokerName: harness.GroupName(0)}
	h.HAAddress = harness.Addr(n, harness.HAPort)
	for i := range rec.Members {
		if m := &rec.Members[i]; m.ID == r.Victim {
			h.Store, h.Boot = m.Store, m.Boot
		}
	}
	body := wire.MarshalBody(wire.SyncStateSetBody{SyncStateSet: ha.NewIDs(r.Victim), SyncStateSetEpoch: rec.SetEpoch + 1})
	return &forger{link: wire.Remoting, targets: targets, greet: func() []wire.Frame {
		f := wire.NewRequest(wire.ReqRoleChanged, 1, h, body)
		f.Head.Flag = wire.FlagOneway
		return []wire.Frame{f}
	}}
}
