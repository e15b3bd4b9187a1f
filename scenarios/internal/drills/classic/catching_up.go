package classic

import (
	"fmt"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

var _ = harness.Register(theme, steps.Scripted(40*time.Second, copySlowly, harness.Drill{
	ID: "M-catching-up", Name: "catching-up", Brief: "A half-copied slave loses its master", Modes: []broker.Mode{broker.ModeClassic},
	Story: "A user is created and deleted. A classic slave then gets an empty disk, and copies the log slowly. Its master dies " +
		"in the middle, and the slave restarts. It tells no old offset (Q2, Q5), and gives the deleted user no message.",
	Pin: func(_ *prng.Source, s *harness.Setup) {
		s.Mode, s.Replicas, s.RootUser = broker.ModeClassic, 2, true
		s.All, s.Count, s.Min = false, 1, 1
		s.Throttle, s.BatchBytes = 16<<10, 4<<10
		steps.Durable(s)
		s.SetKey("slaveReadEnable", "true")
		s.SetKey("forwardToMaster", "false") // only the slave checks signatures, because the plain load has none
	},
	Assertions: []harness.Assertion{
		steps.Assert("a deleted user reads nothing", "the slave gives a user messages until it is deleted, and none during the copy", func(r *harness.Run) string {
			reads := harness.State[userReads](r)
			return steps.Unless(reads.before > 0 && reads.during == 0, fmt.Sprintf("%d reads before, %d during the copy", reads.before, reads.during))
		}),
		steps.NoLoss,
	},
}))

const (
	formerUser   = "former"
	formerSecret = "a-long-secret"
)

// userReads counts formerUser's pulls that got messages from the slave.
type userReads struct{ before, during int }

func postSigned(r *harness.Run, to string, signer *acl.Signer, f wire.Frame, done func(*wire.Frame)) {
	signer.Sign(&f)
	r.Post.Post(harness.Addr(to, harness.BrokerPort), f, done)
}

func copySlowly(r *harness.Run, lasts time.Duration) {
	master, slave := r.One("@master/a"), r.One("@slave/a/0")
	changeUser := func(code int32) {
		f := wire.NewRequest(code, 0, nil, wire.MarshalBody(wire.UserInfo{Username: formerUser, Password: formerSecret}))
		f.Head.Ext.Set("username", formerUser)
		postSigned(r, master, acl.NewSigner(setup.Root, setup.Root), f, nil)
	}
	atSlave := func(e event.Event) bool { return e.Node == slave }
	r.World.SetEra(nil)
	changeUser(wire.ReqCreateUser)
	r.After(12*time.Second, func() { changeUser(wire.ReqDeleteUser) })
	r.After(13*time.Second, func() {
		r.ReplaceDisk(slave)
		r.On(event.Following, atSlave, func(event.Event) {
			r.After(time.Second, func() {
				r.Strike(sim.CrashExit, 3*time.Second, master)
				r.Strike(sim.Stop, 500*time.Millisecond, slave)
			})
		})
	})
	for at := time.Duration(0); at < lasts; at += 200 * time.Millisecond {
		r.After(at, func() { askSlave(r, slave) })
	}
}

// askSlave pulls as formerUser, and asks for an offset of the watchers, which package promise judges.
func askSlave(r *harness.Run, slave string) {
	b := r.BrokerAt(slave)
	if b == nil {
		return
	}
	b.Protect(&acl.Policy{Authenticate: true, Users: acl.Users{setup.Root: {Name: setup.Root, Secret: setup.Root, Super: true}}})
	query := wire.QueryOffsetRequest{ConsumerGroup: setup.WatchGroup, Topic: harness.Topic}
	postSigned(r, slave, acl.NewSigner(setup.Root, setup.Root), wire.NewRequest(wire.ReqQueryConsumerOffset, 0, query, nil), nil)
	pull := wire.PullRequest{ConsumerGroup: slaveGroup, Topic: harness.Topic, SysFlag: wire.PullSubscription, Subscription: "*"}
	postSigned(r, slave, acl.NewSigner(formerUser, formerSecret), wire.NewRequest(wire.ReqPull, 0, pull, nil), func(answer *wire.Frame) {
		switch reads := harness.State[userReads](r); {
		case answer.Head.Code != wire.CodeSuccess:
		case r.Judge.Emptied(slave):
			reads.during++
		default:
			reads.before++
		}
	})
}
