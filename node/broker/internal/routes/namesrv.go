package routes

import (
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"lockstep/internal/health"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/role"
	"lockstep/node/wire"
)

// Registration keeps this broker in the routes of the name servers.
type Registration struct {
	o        *config.Options
	env      *env.Env
	role     *role.State
	store    *commitlog.Store
	metadata Metadata

	ns       namesrvs
	lookups  []lookup            // oldest first
	masterAt func(haAddr string) // set in classic mode, see Unfenced

	keyedElsewhere map[string][]string // by name server, in order
}

// Connect sets what this part works with. It comes before any other call.
func (rg *Registration) Connect(o *config.Options, e *env.Env, r *role.State, store *commitlog.Store, tables Metadata) {
	rg.o, rg.env, rg.role, rg.store, rg.metadata = o, e, r, store, tables
}

// namesrvs keeps this broker registered with every name server: at each period, and
// at once when its role or its topics change, so that a route never waits for the
// period after a failover. A name server that is down costs the others nothing.
type namesrvs struct {
	restUntil node.Time // a change does not make the whole table due before this
	conns     []*namesrvConn
	body      []byte // the registration body of generation
	built     builtBody
	leave     bool // unregister and register no more
}

// builtBody says what the cached body was made of.
type builtBody struct {
	valid      bool
	generation uint64
	roleID     int64
}

type namesrvConn struct {
	env.Uplink // next is the next registration when up
	call       env.Call
	registered bool // an answer of success is known to this session
	// takesUpdates is false for RocketMQ's name server, which can be configured to delete
	// the topics that a registration leaves out.
	takesUpdates bool
	// outdated says that the whole table follows the open call's answer. A table for each
	// change would keep a slow name server from ever catching up.
	outdated bool
	whole    bool // the open call has the whole table
}

// Encoding the table takes the broker's loop, and reading it the name server's. After a large one they rest
// for a time that grows with it, so that a series of deletions does not take all their time.
const (
	freeTableBytes = 256 << 10
	restPerByte    = 500 * time.Nanosecond
)

// ignoredPause is the time until an ignored registration is repeated. The name server may soon learn that the group was restored.
const ignoredPause = 2 * time.Second

// hurry makes registrations due now.
func (n *namesrvs) hurry() { n.hurryTo(0) }

func (n *namesrvs) hurryTo(at node.Time) {
	for _, c := range n.conns {
		if c.Up {
			c.Next = min(c.Next, at)
		}
	}
}

func (n *namesrvs) conn(s node.SessionID) *namesrvConn {
	for _, c := range n.conns {
		if c.Has(s) {
			return c
		}
	}
	return nil
}

// Settle registers where it is due. A broker without a role is nobody's
// route: it does not register at all (fenced).
func (rg *Registration) Settle() {
	n := &rg.ns
	if rg.store.Lingers() && !n.leave {
		rg.Unregister()
	}
	outdated := n.built.valid && n.built.generation != rg.metadata.RegistrationGeneration() && rg.listed()
	if outdated {
		n.hurryTo(n.restUntil)
	}
	for rg.lookupDeadline() <= rg.env.Now.Mono {
		rg.endLookup(0, nil)
	}
	for _, update := range rg.metadata.TakeTopicUpdates() {
		if resting := outdated && rg.env.Now.Mono < n.restUntil; !resting { // else the whole table follows
			rg.registerUpdate(update)
		}
	}
	for _, c := range n.conns {
		if n.leave {
			continue
		}
		rg.env.DialUplink(&c.Uplink, env.SessionNamesrv, rg.o.ControllerRequestTimeout)
		if c.Up && rg.listed() && rg.env.Now.Mono >= c.Next {
			rg.registerWith(c)
		}
		rg.env.WatchUplink(&c.Uplink, "namesrvAddr", "name server")
	}
}

// Troubles lists the name servers that refuse this broker or do not answer it.
func (rg *Registration) Troubles() (list []health.BrokenLink) {
	for _, c := range rg.ns.conns {
		if why := c.Trouble("name server"); why != "" {
			list = append(list, health.BrokenLink{Addr: c.Addr, Problem: why})
		}
	}
	return list
}

// listed reports whether clients should find this broker: it has taken up a role.
func (rg *Registration) listed() bool { return rg.role.Serving() || rg.role.Following() }

func (rg *Registration) registerWith(c *namesrvConn) {
	n := &rg.ns
	c.Next, c.outdated = rg.env.Now.Mono.Add(rg.o.RegisterNameServerPeriod), false
	want := builtBody{true, rg.metadata.RegistrationGeneration(), rg.roleID()}
	if n.built != want || n.body == nil {
		n.built = want
		n.body, n.restUntil = rg.encodeAll(), 0
		if len(n.body) > freeTableBytes {
			n.restUntil = rg.env.Now.Mono.Add(time.Duration(len(n.body)) * restPerByte)
		}
	}
	rg.send(c, n.body)
	c.whole = true
}

// registerUpdate sends one changed topic to the name servers that have the rest of the table.
func (rg *Registration) registerUpdate(update wire.TopicConfigWrapper) {
	rg.ns.body = nil
	for _, c := range rg.ns.conns {
		switch {
		case !c.Up || rg.ns.leave:
		case c.takesUpdates && rg.listed() && rg.env.Now.Mono < c.Next:
			rg.send(c, rg.encode(update))
		case c.call.Open:
			c.outdated = true
		default:
			c.Next = 0
		}
	}
}

func (rg *Registration) send(c *namesrvConn, body []byte) {
	c.call.Begin(rg.env.NextOpaque(), c.Session, rg.env.Now.Mono)
	c.whole = false
	c.Ask(rg.env.Now.Mono)
	rg.env.Request(c.Session, c.call.Opaque, wire.ReqRegisterBroker, wire.RegisterBrokerRequest{
		BrokerName: rg.o.BrokerName, BrokerAddr: rg.o.Address, ClusterName: rg.o.BrokerClusterName, HAServerAddr: rg.o.HAAddress,
		BrokerID: rg.roleID(), BodyCRC32: int32(crc32.ChecksumIEEE(body) & 0x7fffffff),
		Identity: rg.store.Identity(), MasterEpoch: rg.epoch(), ControllerID: rg.store.BrokerID(), EnableActingMaster: rg.actingMaster(),
	}, body)
}

// registerAnswered takes a name server's answer; one that refused is asked again
// soon, because its reason is usually a moment old.
func (rg *Registration) registerAnswered(c *namesrvConn, f *wire.Frame) {
	c.Heard()
	if !c.call.Answers(c.Session, f) {
		return
	}
	c.call.Open = false
	c.registered = f.Head.Code == wire.CodeSuccess
	c.takesUpdates = c.registered && wire.ClientOf(&f.Head) == wire.Lockstep
	rg.env.UplinkAnswered(&c.Uplink, f, rg.store.BrokerID(), "namesrvAddr", "name server")
	rg.learnMaster(f)
	if c.takesUpdates && c.whole {
		rg.learnKeyedTopics(c, f)
	}
	if !c.registered {
		c.Next = min(c.Next, rg.env.Now.Mono.Add(rg.o.RedialPause))
	} else if c.outdated {
		c.Next = 0
	} else if strings.HasPrefix(f.Head.Remark, wire.RemarkRegistrationIgnored) {
		c.Next = min(c.Next, rg.env.Now.Mono.Add(ignoredPause))
	}
}

// Unregister takes this broker out of the routes before it stops.
func (rg *Registration) Unregister() {
	rg.ns.leave = true
	for _, c := range rg.ns.conns {
		if c.Up {
			rg.env.Request(c.Session, rg.env.NextOpaque(), wire.ReqUnregisterBroker, wire.UnregisterBrokerRequest{
				BrokerName: rg.o.BrokerName, BrokerAddr: rg.o.Address, ClusterName: rg.o.BrokerClusterName, BrokerID: rg.roleID(),
				Identity: rg.store.Identity(), MasterEpoch: rg.epoch(),
			}, nil)
		}
	}
}

// FollowOptions takes the list of name servers from the options. It hangs up on those that have left it.
func (rg *Registration) FollowOptions() {
	former := rg.ns.conns
	rg.ns.conns = nil
	for _, addr := range rg.o.NamesrvAddr {
		c := &namesrvConn{Uplink: env.Uplink{Addr: addr}}
		if i := slices.IndexFunc(former, func(c *namesrvConn) bool { return c.Addr == addr }); i >= 0 {
			c = former[i]
			former = slices.Delete(former, i, i+1)
		}
		rg.ns.conns = append(rg.ns.conns, c)
	}
	for _, c := range former {
		for _, s := range [...]node.SessionID{c.Session, c.Spare} {
			if s != 0 {
				rg.env.Close(s)
				rg.env.Forget(s)
			}
		}
	}
}

// RegisterNow makes registrations due now.
func (rg *Registration) RegisterNow() { rg.ns.hurry() }

// NamesrvUp records a new session to a name server.
func (rg *Registration) NamesrvUp(s node.SessionID) {
	if c := rg.ns.conn(s); c != nil {
		*c = namesrvConn{Uplink: rg.env.UplinkUp(&c.Uplink, s)}
	}
}

// NamesrvDown records the end of one.
func (rg *Registration) NamesrvDown(s node.SessionID) {
	if c := rg.ns.conn(s); c != nil {
		if s == c.Spare {
			c.Spare = 0
		} else {
			*c = namesrvConn{Uplink: rg.env.UplinkDown(&c.Uplink)}
		}
	}
}

// NamesrvFrame takes a name server's frame.
func (rg *Registration) NamesrvFrame(s node.SessionID, f *wire.Frame) {
	if c := rg.ns.conn(s); c != nil && !rg.lookupAnswered(f) {
		if rg.env.Audit != nil {
			c.AuditAnswer(rg.env.Now.Mono)
		}
		rg.registerAnswered(c, f)
	}
}

// Deadline is when a name server is next owed something.
func (rg *Registration) Deadline() node.Time {
	d := rg.lookupDeadline()
	for _, c := range rg.ns.conns {
		if rg.ns.leave {
			break
		}
		registers := c.Up && rg.listed()
		if c.Session == 0 || registers {
			d = min(d, c.Next)
		}
		d = min(d, c.SpareDue(rg.o.ControllerRequestTimeout), c.WatchDue())
	}
	return d
}

// roleID is the id in name server registrations: 0 is the master.
func (rg *Registration) roleID() int64 {
	if rg.role.Serving() {
		return 0
	}
	return int64(rg.store.BrokerID())
}
