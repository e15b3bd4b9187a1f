package core

import (
	"cmp"
	"errors"
	"time"

	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/admin"
	"lockstep/node/broker/internal/authority"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/consume"
	"lockstep/node/broker/internal/dedup"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/keyquery"
	"lockstep/node/broker/internal/latesend"
	"lockstep/node/broker/internal/members"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/peerstarts"
	"lockstep/node/broker/internal/pending"
	"lockstep/node/broker/internal/pop"
	"lockstep/node/broker/internal/produce"
	"lockstep/node/broker/internal/queuelock"
	"lockstep/node/broker/internal/repair"
	"lockstep/node/broker/internal/replication"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/broker/internal/role"
	"lockstep/node/broker/internal/routes"
	"lockstep/node/broker/internal/sendqueue"
	"lockstep/node/broker/internal/timer"
	"lockstep/node/broker/internal/transaction"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

// broker is the Machine. The zero value is not usable; see newBroker.
type broker struct {
	o        config.Options
	role     role.State
	env      env.Env
	log      commitlog.Log
	store    commitlog.Store
	routes   routes.Registration
	metadata metadata.Tables
	produce  produce.Service
	sends    sendqueue.Queue
	late     latesend.Table
	repeats  dedup.Index
	consume  consume.Service
	members  members.Table
	peers    peerstarts.Service
	locks    queuelock.Manager
	pop      pop.Service
	keys     keyquery.Service
	admin    admin.Service
	forward  forwarder
	monitor  monitoring
	repair   repair.Service

	pending      pending.Store
	timers       timer.Service
	transactions transaction.Service

	guard  acl.Guard[node.SessionID]
	mode   mode
	replog replog.Log

	// The parts of masterSlave. Only modes use them.
	authority authority.Authority
	link      authority.Link
	master    replication.Master
	quorum    replication.Quorum
	slave     replication.Slave

	wiring     wiring
	currency   currency
	lastLead   lastLead
	tenure     tenure
	handlers   map[int32]*row // looked up, never ranged over
	lastSettle node.Time
	due        node.Time // when controllers or name servers are owed something without news
	stopAt     node.Time // of a stop that is put off; 0 none
	checks     uint
	audit      *audit // nil unless the host audits this broker
}

// connect gives each part the others that it needs. None gets the broker.
func (b *broker) connect() {
	w := b.mode.connect()
	log := replog.Log{Admitter: w.admitter, Appender: &b.log, Awaiter: w.awaiter, Reader: &b.log}
	b.replog, b.wiring = log, w
	b.env.Connect(&b.o)
	b.env.ConnectRole(&b.role)
	b.log.Connect(&b.o, &b.env, &b.role, &b.store, w.master, &b.metadata, &b.repeats)
	b.store.Connect(&b.o, &b.env, &b.role, &b.log, w.authority, w.link, &b.metadata)
	b.keys.Connect(&b.o, &b.env, log, &b.log, &b.metadata, &b.pending)
	b.repair.Connect(&b.o, &b.env, &b.role, &b.log, &b.store, repairedParts{b})
	b.log.OnExpired = b.countUnread
	b.metadata.OnDeleted = b.forgetDeleted
	b.metadata.OnChanged = b.pop.TablesChanged
	b.metadata.OnCreated = b.peers.Created
	b.routes.Connect(&b.o, &b.env, &b.role, &b.store, &b.metadata)
	b.metadata.Connect(&b.o, &b.env, log, &b.store, b.consumers())
	b.pending.Connect(&b.o, &b.env, log, &b.log, &b.metadata, &b.timers, &b.transactions)
	b.timers.Connect(&b.o, &b.env, log, &b.pending)
	b.transactions.Connect(&b.o, &b.env, log, &b.metadata, &b.pending, &b.timers, &b.members)
	b.repeats.Connect(&b.o, &b.env, log, &b.metadata)
	b.produce.Connect(&b.o, &b.env, log, &b.metadata, b.consumers(), &b.repeats, produce.Holders{Store: &b.pending, Timers: &b.timers, Transactions: &b.transactions})
	b.sends.Connect(&b.o, &b.env, log, &b.produce, sendRouter{b})
	b.produce.ConnectQueue(&b.sends, sendRouter{b})
	b.produce.ConnectRoutes(&b.routes)
	b.pending.ConnectWindow(&b.sends)
	b.locks.Connect(&b.o, &b.env, log, &b.metadata, &b.produce)
	b.members.Connect(&b.o, &b.env, &b.metadata, &b.consume)
	b.consume.Connect(&b.o, &b.env, log, &b.metadata, &b.members, &b.locks, overview{b}, b.confirmMaster)
	b.consume.ConnectPeers(&b.peers)
	b.peers.Connect(&b.o, &b.env, log, &b.metadata, &b.routes, b.consumers())
	b.pop.Connect(&b.o, &b.env, log, &b.metadata, &b.pending, b.consumers(), &b.routes, overview{b})
	b.metadata.ConnectPolls(&b.consume, &b.pop)
	b.admin.Connect(&b.o, &b.env, log, &b.store, &b.metadata, b.producers(), b.consumers())
	b.admin.ConnectTimers(&b.timers, &b.pending)
	b.forward = forwarder{o: &b.o, namesrvs: b.o.NamesrvAddr, env: &b.env, role: &b.role, produce: &b.produce, sends: &b.sends,
		late: &b.late, members: &b.members, addrOf: b.guard.Addr, relays: map[node.SessionID]*relayPeer{}}
}

func newBroker(o config.Options, r storage.Recovered) (*broker, error) {
	if o.StoreHost == "" {
		o.StoreHost = o.Address
	}
	config.FillPending(&o.PendingOptions)
	config.FillPop(&o.PopOptions)
	config.FillBudgets(&o.ServiceOptions)
	if err := o.Validate(); err != nil {
		return nil, err
	}
	b := &broker{o: o, handlers: map[int32]*row{}}
	var err error
	if b.mode, err = b.newMode(); err != nil {
		return nil, err
	}
	b.connect()
	for _, h := range b.handlerTable() {
		b.handlers[h.code] = &row{h, bodyRuleOf(h.code)}
	}
	b.env.Open()
	b.routes.FollowOptions()
	b.produce.Open()
	b.consume.Open()
	if err := b.repair.Open(r); err != nil {
		return nil, err
	}
	return b, nil
}

// open starts the parts that need the store. If recovery has stopped at a damaged record, that
// is after its repair.
func (b *broker) open(r storage.Recovered) error {
	if (r.Raft != nil) != (b.o.Mode == config.ModeDLedger) {
		return errors.New("the store was opened for another mode: set storage.Options.RaftMember to Options.RaftMember()")
	}
	if r.Raft != nil {
		r.Identity.Broker = b.o.DLedgerMember(b.o.DLegerSelfID).ID
	}
	b.currency = currency{behind: true, since: node.Never}
	b.log.Open(r)
	b.store.Open(r)
	b.repeats.Open(r.Hints.Marks)
	if err := b.metadata.Open(r); err != nil {
		return err
	}
	if err := b.mode.open(r); err != nil {
		return err
	}
	if b.env.Audit != nil {
		b.auditParts()
	}
	return nil
}

// BeginStep implements node.Stepper.
func (b *broker) BeginStep(_ node.Now, out node.Outbox) { b.env.Budget.BeginStep(out) }

// StepWork implements node.Stepper.
func (b *broker) StepWork() node.Work { return b.env.Budget.Work() }

// SessionUp records a new stream.
func (b *broker) SessionUp(now node.Now, s node.SessionID, p node.Peer) {
	b.env.Begin(now)
	b.env.News()
	if p.Link != wire.Remoting && !b.repair.Halted() {
		b.pending.ReplicaConnected()
	}
	switch {
	case s&node.Dialled == 0 && p.Link == wire.Remoting:
		b.env.Adopt(s, env.SessionClient)
		b.guard.Open(s, p.Addr, p.Trust)
		b.late.Open(now.Mono, s, p.Addr)
	case b.env.KindOf(s) == env.SessionRepair:
		b.repair.SessionUp(s)
	case b.repair.Halted():
		b.env.Close(s)
	case b.env.KindOf(s) == env.SessionForward:
		b.forward.relay.SessionUp(now.Mono, s)
	case b.env.KindOf(s) == env.SessionNamesrv:
		b.routes.NamesrvUp(s)
	case b.env.KindOf(s) == env.SessionPeer:
		b.peers.SessionUp(s)
	case b.forward.lingering(), !b.mode.sessionUp(s, p):
		b.env.Close(s) // given up in the meantime
	}
}

// Receive records a frame: one switch from its session to its method.
func (b *broker) Receive(now node.Now, s node.SessionID, f *wire.Frame) {
	b.env.Begin(now)
	switch {
	case b.forward.relay != nil && b.env.KindOf(s) == env.SessionForward:
		b.forward.relay.Receive(now.Mono, s, f)
		return
	case f.Link == wire.Remoting && !b.permit(s, f):
		return
	case f.Link == wire.Remoting && s&node.Dialled == 0 && b.refusesLate(s, f):
		return
	case b.forward.lingering():
		b.receiveLingering(s, f)
		return
	case b.env.KindOf(s) == env.SessionRepair:
		b.repair.Receive(s, f)
		return
	case b.repair.Halted():
		b.receiveHalted(now, s, f)
		return
	case f.Link != wire.Remoting:
		b.mode.receive(s, f)
		return
	}
	kind := b.env.KindOf(s)
	if kind == env.SessionClient {
		b.serve(now, s, f)
		return
	}
	b.env.News()
	switch kind {
	case env.SessionNamesrv:
		b.routes.NamesrvFrame(s, f)
	case env.SessionPeer:
		b.peers.Receive(s, f)
	default:
		b.mode.receive(s, f)
	}
}

// SessionDown records the end of a stream, or a dial that failed.
func (b *broker) SessionDown(now node.Now, s node.SessionID, reason string) {
	b.env.Begin(now)
	b.env.News()
	b.sends.SessionDown(s)
	b.forward.sessionDown(s)
	b.guard.Close(s)
	b.env.Totals.SessionDown(s)
	switch kind := b.env.KindOf(s); {
	case kind == env.SessionClient && b.forward.lingering():
		b.consume.SessionDown(now, s)
		b.members.SessionDown(s)
	case kind == env.SessionForward, b.forward.lingering():
	case kind == env.SessionRepair:
		b.repair.SessionDown(s)
	case b.repair.Halted():
	case kind == env.SessionClient:
		b.consume.SessionDown(now, s)
		b.members.SessionDown(s)
		b.pop.SessionDown(s)
	case kind == env.SessionNamesrv:
		b.routes.NamesrvDown(s)
	case kind == env.SessionPeer:
		b.peers.SessionDown(s)
	default:
		b.mode.sessionDown(s, reason)
	}
	b.env.Forget(s)
}

// DiskDone records the end of an operation.
func (b *broker) DiskDone(now node.Now, r *storage.Result) {
	b.env.DiskAnswered(now.Mono, r)
	b.env.Begin(now)
	if !b.forward.lingering() && !b.repair.DiskDone(r) {
		repairedParts{b}.Deliver(r)
	}
}

// Stop begins a graceful stop; a second call ends the life at once.
func (b *broker) Stop(now node.Now) {
	b.env.Begin(now)
	if b.stopAt != 0 {
		b.stopNow()
	}
	if b.forward.lingering() {
		b.forward.exitAt = now.Mono
		return
	}
	if b.role.Stop() == role.StopNot && !b.repair.Halted() && b.sends.BeginStop() {
		b.stopAt = now.Mono.Add(lastRead)
		return
	}
	b.stopNow()
}

// lastRead puts a stop off while one-way senders are behind. Their sockets hold sends that they take for stored.
const lastRead = time.Second

func (b *broker) stopNow() {
	b.stopAt = 0
	if b.repair.Halted() {
		b.repair.Stop()
		return
	}
	if b.role.Stop() == role.StopNot {
		b.forward.hasSuccessor = b.forward.enabled() && (!b.role.Master() || b.mode.hasWritableSuccessor())
		b.sends.EndStop(b.forward.hasSuccessor)
	}
	b.env.News() // a stopping broker is no candidate
	b.mode.stop()
}

// maxTurns bounds how often one Settle goes through its list; each further turn
// needs a change of role, set, stop or cut, and those have an order.
const maxTurns = 16

// Settle derives every effect from the state.
func (b *broker) Settle(now node.Now, fx *node.Effects) {
	b.env.Begin(now)
	if b.stopAt != 0 && now.Mono >= b.stopAt {
		b.stopNow()
	}
	b.env.BeginSettle(fx)
	b.settleParts(now, fx)
	for fx.Exit == nil && b.reclaimSends(now) { // the relay may have given up the send that they waited for
		b.settleParts(now, fx)
	}
	if b.audit != nil {
		b.audit.answered(fx)
	}
	b.env.EndSettle()
}

func (b *broker) settleParts(now node.Now, fx *node.Effects) {
	for turn := 0; !b.forward.lingering(); turn++ {
		if turn == maxTurns {
			invariant.That(false, "settle does not settle: role %s, stop %d, cut %v", b.role.String(), b.role.Stop(), b.log.Cutting())
		}
		before := b.env.Turns()
		if !b.repair.Halted() {
			b.settle()
			if b.reclaimSends(now) { // before the relay sends them to this broker
				b.env.Changed()
			}
		}
		b.repair.Settle()
		if b.env.Turns() == before || fx.Exit != nil {
			break
		}
	}
	if b.forward.lingering() {
		b.sends.Settle()
	}
	b.settleLastLead()
	b.closeOutdated()
	b.forward.settle(fx)
}

// settle is the broker, read from top to bottom in the order data flows: who may
// write; who is connected; what is proven, shown and answered; what clients asked
// for; what goes to disk and replicas; upkeep; what others are told. Most calls have
// something for a few parts only, so a part that needs an occasion is entered when there
// is one.
func (b *broker) settle() {
	b.mode.settleAuthority()
	b.followTenure()
	b.settleCurrency()
	b.repeats.Settle()
	b.sends.Settle()
	sendRouter{b}.settle()
	b.log.SettleQueues()
	b.settleServices(b.env.Now)
	b.mode.settleBatch()
	b.log.Settle()
	b.mode.settleReplication()
	b.log.SettleCheckpoint()
	b.store.SettleDamage()
	b.store.MeasureDisk()
	b.metadata.SettleJSONTables()
	b.log.SettleUpkeep()
	b.keys.Settle()
	b.peers.SettleGained()
	b.metadata.SettleStarts()
	if b.env.HasNews() || b.env.Now.Mono >= b.due {
		b.settleUplinks()
	}
	b.mode.settleOutcome()
	b.settleMonitoring()
}

// settleServices derives what the request handlers owe. Records first, so that what this
// batch asked for is already on its way when consumers wake up.
func (b *broker) settleServices(now node.Now) {
	b.peers.Settle()
	b.metadata.Settle(now)
	b.locks.Settle(now)
	b.pop.Settle()
	b.env.Budget.Settle(now.Mono)
	b.pop.SettleClock()
	b.pending.Settle()
	b.metadata.SettleMetaCheckpoint(now)
	b.consume.Settle(now)
	b.members.Settle(now)
	b.env.Budget.Settle(now.Mono)
	b.admin.Settle(now)
	b.pop.LookAgain()
}

// Deadline is the earliest instant at which Settle would do something by itself.
func (b *broker) Deadline() node.Time {
	if b.forward.lingering() {
		return b.forward.deadline()
	}
	if b.repair.Halted() {
		return min(b.forward.deadline(), b.repair.Deadline(), cmp.Or(b.stopAt, node.Never))
	}
	d := min(b.repair.Deadline(), b.forward.deadline(), b.mode.deadline(), b.uplinksDeadline(), b.sends.Deadline(), b.pending.Deadline(), b.keys.Deadline())
	d = min(d, b.consume.Deadline(), b.members.Deadline(), b.locks.Deadline(), b.peers.Deadline(), b.pop.Deadline())
	d = min(d, b.env.Budget.Deadline(b.env.Now.Mono), cmp.Or(b.stopAt, node.Never))
	return b.metadata.Deadline(b.log.Deadline(d))
}

// Listeners are the remoting, the replication and the VIP port.
func (b *broker) Listeners() []node.Listener {
	all := append([]node.Listener{{Link: wire.Remoting, Addr: cmp.Or(b.o.Listen, b.o.Address)}}, b.mode.listeners()...)
	if b.o.VIPListen != "" {
		all = append(all, node.Listener{Link: wire.Remoting, Addr: b.o.VIPListen})
	}
	return all
}
