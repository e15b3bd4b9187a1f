package authority

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
	"lockstep/storage"
)

type emptyQuorum struct{ Quorum }

func (emptyQuorum) Least() int { return 0 }

type healthySlave struct{ Slave }

func (healthySlave) Rebuild() string { return "" }

// newLink returns the link of a broker without a role, connected to the leading controller.
func newLink(id storage.Identity) *Link {
	o := config.DefaultOptions()
	o.BrokerClusterName, o.BrokerName, o.Address, o.ControllerAddr = "c", "g", "b1:1", []string{"c1:1"}
	e, r, log, store := new(env.Env), new(role.State), new(commitlog.Log), new(commitlog.Store)
	au, ln := new(Authority), new(Link)
	e.Connect(&o)
	log.Connect(&o, e, r, store, nil, nil, nil)
	store.Connect(&o, e, r, log, au, ln, nil)
	au.Connect(&o, e, r, log, store, ln, nil, emptyQuorum{}, healthySlave{}, nil, nil)
	ln.Connect(&o, e, r, log, store, au, emptyQuorum{})
	e.Open()
	e.Begin(node.Now{Mono: node.Time(time.Second)})
	store.Open(storage.Recovered{Identity: id, HighestEpoch: 1})
	au.Open()
	ln.Open()
	ln.Settle()
	c := ln.reg.conns[0]
	ln.ControllerUp(c.Session)
	ln.ControllerFrame(c.Session, lookupOf(ln, c, wire.ControllerMetadata{IsLeader: true, Term: 1}))
	return ln
}
