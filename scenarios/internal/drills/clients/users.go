package clients

import (
	"bytes"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
	"lockstep/sim"
)

const (
	userSecret = "a secret"

	markUserKept    = "a surviving broker accepts the user and has its rule"
	markUserLost    = "an acknowledged user or rule is gone"
	markUserRevived = "a user whose deletion was acknowledged can sign again"
)

// The load does not sign, so these brokers check signatures only on requests about users.
var _ = harness.Register(theme, &harness.Drill{
	ID: "M-users", Name: "users", Brief: "Users and rules survive a failover",
	Economy: harness.Frugal,
	Story:   "An administrator creates users and a rule, through the master and a slave. The master loses its slaves, is asked to delete a user, and dies. The survivors know every acknowledged change.",
	Pin: func(rnd *prng.Source, s *harness.Setup) {
		steps.QuickFailover(rnd, s)
		s.Groups, s.Replicas, s.All, s.Min, s.Rate, s.BodyBytes = 1, 3, true, 2, 12, 256
	},
	Broker: func(_ *harness.Run, _ sim.Life, o *broker.Options) { o.MetaCheckpointBytes = 4 << 10 },
	Booted: func(b *broker.Broker) {
		b.Protect(&acl.Policy{Users: acl.Users{"root": {Name: "root", Secret: userSecret, Super: true}}})
	},
	Begin: func(r *harness.Run) {
		r.Post = r.AddPostman()
		r.Stage("users", func(f *sim.Fault) { (&userScript{r: r}).play(time.Duration(f.For)) })
	},
	Faults: func(c *harness.Cast) []*sim.Fault {
		return []*sim.Fault{harness.Stage("users", c.Between(2*time.Second, 4*time.Second), c.Setup.Replaced(), 0)}
	},
	Chaos: int64(35 * time.Second),
	Least: checker.Activity{Before: 10, After: 10, Marks: []string{markUserKept}},
	Assertions: []harness.Assertion{
		neverMarked("users survive", "the surviving brokers accept an acknowledged user and have its rules", markUserLost),
		neverMarked("revocations survive", "an acknowledged deletion is never undone", markUserRevived),
		steps.NoLoss,
	},
})

// userScript remembers what was acknowledged.
type userScript struct {
	r       *harness.Run
	granted bool
	deleted []string
}

func (u *userScript) ask(node, as string, code int32, about string, body []byte, answer func(*wire.Frame)) {
	f := wire.NewRequest(code, 0, nil, body)
	f.Head.Ext.Set("username", about)
	acl.NewSigner(as, userSecret).Sign(&f)
	u.r.Post.Post(harness.Addr(node, harness.BrokerPort), f, answer)
}

func (u *userScript) change(node string, code int32, about string, body []byte, acknowledged func()) {
	u.ask(node, "root", code, about, body, func(f *wire.Frame) {
		if f.Head.Code == wire.CodeSuccess {
			acknowledged()
		}
	})
}

func (u *userScript) play(outage time.Duration) {
	r := u.r
	master, slaves := r.One("@master/a"), r.Resolve("@slaves/a")
	if master == "" || len(slaves) == 0 {
		return // the required mark is missing
	}
	user := wire.MarshalBody(wire.UserInfo{Password: userSecret, UserType: "Super"})
	rule := wire.MarshalBody(wire.ACLInfo{Policies: []wire.PolicyInfo{{Entries: []wire.PolicyEntry{{Resource: "Cluster:*", Actions: []string{"LoseData"}, Decision: "Allow"}}}}})
	remove := func(name string) {
		u.change(master, wire.ReqDeleteUser, name, nil, func() { u.deleted = append(u.deleted, name) })
	}
	u.change(slaves[0], wire.ReqCreateUser, "stays", user, func() {
		u.change(master, wire.ReqCreateACL, "stays", rule, func() { u.granted = true })
	})
	u.change(master, wire.ReqCreateUser, "early", user, func() { remove("early") })
	u.change(master, wire.ReqCreateUser, "late", user, func() {})
	r.After(3*time.Second, func() {
		r.Sever(sim.Cut, outage, []string{master}, slaves)
		r.After(100*time.Millisecond, func() { remove("late") })
		r.After(500*time.Millisecond, func() { r.Strike(sim.CrashExit, outage, master) })
		steps.EverySecond(r, outage, outage+2*time.Second, func() {
			for _, survivor := range slaves {
				u.verify(survivor)
			}
		})
	})
}

func (u *userScript) verify(node string) {
	u.ask(node, "stays", wire.ReqGetACL, "stays", nil, func(f *wire.Frame) {
		if bytes.Contains(f.Body, []byte("LoseData")) {
			u.r.Mark(markUserKept)
		} else if u.granted {
			u.r.Mark(markUserLost)
		}
	})
	for _, name := range u.deleted {
		u.ask(node, name, wire.ReqGetUser, name, nil, func(f *wire.Frame) {
			if f.Head.Code != wire.CodeNoPermission {
				u.r.Mark(markUserRevived)
			}
		})
	}
}
