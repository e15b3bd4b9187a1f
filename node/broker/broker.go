package broker

import (
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/admin"
	"lockstep/node/broker/internal/authority"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/consume"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/produce"
	"lockstep/node/broker/internal/replication"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/broker/internal/role"
	"lockstep/node/broker/internal/routes"
	"lockstep/node/wire"
	"lockstep/storage"
)

// Broker is one broker machine. The zero value is not usable; see New.
type Broker struct {
	o         Options
	role      role.State
	env       env.Env
	log       commitlog.Log
	store     commitlog.Store
	authority authority.Authority
	link      authority.Link
	master    replication.Master
	quorum    replication.Quorum
	slave     replication.Slave
	routes    routes.Registration
	metadata  metadata.Tables
	produce   produce.Service
	consume   consume.Service
	admin     admin.Service

	handlers   map[int32]*handler // looked up, never ranged over
	lastSettle node.Time
	due        node.Time // when controllers or name servers are owed something without news
	checks     uint
}

// connect gives each part the others that it needs. None gets the Broker.
func (b *Broker) connect() {
	log := replog.Log{Admitter: &b.authority, Appender: &b.log, Awaiter: &b.quorum, Reader: &b.log}
	b.env.Connect(&b.o)
	b.log.Connect(&b.o, &b.env, &b.role, &b.store, &b.master, &b.metadata)
	b.store.Connect(&b.o, &b.env, &b.role, &b.log, &b.authority, &b.link, &b.metadata)
	b.authority.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, &b.link, &b.master, &b.quorum, &b.slave, &b.routes, &b.metadata)
	b.link.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, &b.authority, &b.quorum)
	b.master.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, &b.authority, &b.link, &b.quorum, &b.slave)
	b.quorum.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, &b.authority, &b.link, &b.master, &b.produce)
	b.slave.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, &b.authority, &b.link, &b.master)
	b.routes.Connect(&b.o, &b.env, &b.role, &b.store, &b.metadata)
	b.metadata.Connect(&b.o, &b.env, log, &b.store, &b.consume)
	b.produce.Connect(&b.o, &b.env, log, &b.metadata, &b.consume)
	b.consume.Connect(&b.o, &b.env, log, &b.metadata, &b.produce)
	b.admin.Connect(&b.o, &b.env, log, &b.store, &b.metadata, &b.produce, &b.consume)
}

// New returns the broker of a store that was opened as r. It starts fenced: no
// role, no lease, nothing served for writing.
func New(o Options, r storage.Recovered) (*Broker, error) {
	if o.StoreHost == "" {
		o.StoreHost = o.Address
	}
	if err := o.Validate(); err != nil {
		return nil, err
	}
	b := &Broker{o: o, handlers: map[int32]*handler{}}
	b.connect()
	for _, h := range b.handlerTable() {
		b.handlers[h.code] = &h
	}
	b.env.Open()
	b.log.Open(r)
	b.store.Open(r)
	b.authority.Open(&b.metadata, &b.consume)
	b.link.Open()
	b.routes.Open()
	b.produce.Open()
	b.consume.Open()
	if err := b.metadata.Open(r); err != nil {
		return nil, err
	}
	return b, nil
}

var _ node.Machine = (*Broker)(nil)

// SessionUp records a new stream.
func (b *Broker) SessionUp(now node.Now, s node.SessionID, p node.Peer) {
	b.env.Begin(now)
	b.env.News = true
	switch kind := b.env.KindOf(s); {
	case s&node.Dialled == 0 && p.Link == wire.Replication:
		b.master.ReplicaUp(s, p.Addr)
	case s&node.Dialled == 0:
		b.env.Adopt(s, env.SessionClient)
	case kind == env.SessionController:
		b.link.ControllerUp(s)
	case kind == env.SessionNamesrv:
		b.routes.NamesrvUp(s)
	case kind == env.SessionMasterAsk:
		b.slave.AskUp()
	case kind == env.SessionUpstream:
		b.slave.UpstreamUp()
	default:
		b.env.Fx.Closes = append(b.env.Fx.Closes, s) // given up in the meantime
	}
}

// Receive records a frame: one switch from its session to its method.
func (b *Broker) Receive(now node.Now, s node.SessionID, f *wire.Frame) {
	b.env.Begin(now)
	if f.Link == wire.Replication {
		b.replicationFrame(s, f)
		return
	}
	if f.Link != wire.Remoting {
		return
	}
	kind := b.env.KindOf(s)
	if kind == env.SessionClient {
		b.serve(now, s, f)
		return
	}
	b.env.News = true
	switch kind {
	case env.SessionMasterAsk:
		b.slave.AskAnswer(f)
	case env.SessionController:
		b.link.ControllerFrame(s, f)
	case env.SessionNamesrv:
		b.routes.NamesrvFrame(s, f)
	}
}

// replicationFrame hands a frame to the session it came on: a slave's, or the master's.
func (b *Broker) replicationFrame(s node.SessionID, f *wire.Frame) {
	if f.Replica == nil {
		return
	}
	if !b.master.SlaveFrame(s, f) && s == b.slave.Session() {
		b.slave.UpstreamFrame(f)
	}
}

// SessionDown records the end of a stream, or a dial that failed.
func (b *Broker) SessionDown(now node.Now, s node.SessionID, reason string) {
	b.env.Begin(now)
	b.env.News = true
	kind := b.env.KindOf(s)
	b.env.Forget(s)
	switch kind {
	case env.SessionClient:
		b.consume.SessionDown(now, s)
	case env.SessionReplica:
		b.master.ReplicaDown(s, reason)
	case env.SessionUpstream, env.SessionMasterAsk:
		b.slave.UpstreamDown(s, reason)
	case env.SessionController:
		b.link.ControllerDown(s)
	case env.SessionNamesrv:
		b.routes.NamesrvDown(s)
	}
}

// DiskDone records the end of an operation.
func (b *Broker) DiskDone(now node.Now, r *storage.Result) {
	b.env.Begin(now)
	switch {
	case b.log.DiskDone(r):
	case env.OwnerOf(r) == env.OwnerCatchup:
		b.master.CatchupDone(r)
	default:
		b.authority.StopDone(r)
	}
}

// Stop begins a graceful stop; a second call ends the life at once.
func (b *Broker) Stop(now node.Now) {
	b.env.Begin(now)
	b.authority.BeginStop(now)
}

// maxTurns bounds how often one Settle goes through its list; each further turn
// needs a change of role, set, stop or cut, and those have an order.
const maxTurns = 16

// Settle derives every effect from the state.
func (b *Broker) Settle(now node.Now, fx *node.Effects) {
	b.env.Begin(now)
	fx.Take(&b.env.Out)
	b.env.Fx = fx
	if b.role.Serving() && b.lastSettle != 0 && now.Mono.Sub(b.lastSettle) > b.o.HAMaxTimeSlaveNotCatchup/2 {
		b.master.SettleStall()
	}
	b.lastSettle = now.Mono
	for turn := 0; ; turn++ {
		if turn == maxTurns {
			invariant.That(false, "settle does not settle: role %s, stop %d, cut %v", b.role.String(), b.role.Stop(), b.log.Cutting())
		}
		before := b.env.Turns
		b.settle()
		if b.env.Turns == before || fx.Exit != nil {
			break
		}
	}
	b.env.Fx = &b.env.Out
}

// settle is the broker, read from top to bottom in the order data flows: who may
// write; who is connected; what is proven, shown and answered; what clients asked
// for; what goes to disk and replicas; upkeep; what others are told. Most calls have
// something for a few parts only, so a part that needs an occasion is entered when there
// is one.
func (b *Broker) settle() {
	b.authority.Settle()
	b.master.SettleSessions()
	switch {
	case b.role.Serving():
		b.quorum.SettleSet()
		b.quorum.SettleConfirm()
	case b.role.Following():
		b.slave.SettleShown()
	}
	if b.quorum.Waiting() > 0 {
		b.quorum.SettleWaiters()
	}
	b.produce.SettleSendQueue()
	b.log.SettleQueues()
	b.settleServices(b.env.Now)
	b.log.Settle()
	b.master.SettleTransfers()
	if b.role.Following() {
		b.slave.Settle()
	}
	b.log.SettleCheckpoint()
	b.store.SettleDamage()
	b.store.MeasureDisk()
	b.metadata.SettleJSONTables()
	b.log.SettleUpkeep()
	b.authority.SettleWritable()
	if b.env.News || b.env.Now.Mono >= b.due {
		b.settleUplinks()
	}
	b.authority.SettleLeaving()
}

// settleServices derives what the request handlers owe. Records first, so that what this
// batch asked for is already on its way when consumers wake up.
func (b *Broker) settleServices(now node.Now) {
	b.metadata.Settle(now)
	b.consume.SettleLocks(now)
	b.metadata.SettleMetaCheckpoint(now)
	b.consume.Settle(now)
	b.admin.Settle(now)
}

// Deadline is the earliest instant at which Settle would do something by itself.
func (b *Broker) Deadline() node.Time {
	d := min(b.authority.Deadline(), b.master.Deadline(), b.uplinksDeadline(), b.produce.Deadline(), b.consume.Deadline())
	if b.role.Following() {
		d = min(d, b.slave.Deadline())
	}
	return b.metadata.Deadline(b.log.Deadline(d))
}

// Listeners are the remoting and the replication port.
func (b *Broker) Listeners() []node.Listener {
	listen, haListen := b.o.Listen, b.o.HAListen
	if listen == "" {
		listen = b.o.Address
	}
	if haListen == "" {
		haListen = b.o.HAAddress
	}
	return []node.Listener{{Link: wire.Remoting, Addr: listen}, {Link: wire.Replication, Addr: haListen}}
}

// CheckInvariants runs the expensive assertions.
func (b *Broker) CheckInvariants() {
	b.log.Check()
	b.master.Check()
	b.checkUplinks()
}
