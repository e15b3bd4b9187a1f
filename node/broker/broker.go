// Package broker is the broker machine: the replicated log and the services that
// RocketMQ clients see. It is a sans-I/O state machine (package node): facts only
// record, Settle derives every effect in the order data flows.
//
// The core is split by noun: appender, tail and queues hold the log; registrar,
// authority, lease and role decide who may write; promotion, demotion, master and
// slave move the log between replicas; syncset, confirm and waiters decide what is
// acknowledged and seen. Rule numbers in comments (P1–P20, M1–M10) are those of the
// protocol rules listed in ARCHITECTURE.md.
package broker

import (
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage"
)

// Broker is one broker machine. The zero value is not usable; see New.
type Broker struct {
	// What is looked at most comes first: it lies close together, and short instructions
	// reach it.
	now     node.Now
	fx      *node.Effects // effects of the call under way: out during facts, the host's during Settle
	role    role
	confirm ha.LogOffset

	// The log.
	log     commitLog
	waiters waiters
	queues  queueTable
	tail    tail
	epochs  ha.Epochs
	lineage ha.StoreID // the store in which this log began, "" when not known

	// Authority.
	lease lease
	view  view

	lastSettle node.Time
	// turns counts changes of the structure (role, set, stop, cut): Settle goes
	// through its list again when one happened below where it matters.
	turns   int
	leaving *node.Exit   // the life ends once its effects are performed
	raising ha.Boot      // boot number to be made durable before registering
	out     node.Effects // effects of facts, until the next Settle

	// Upkeep.
	writableKnown bool
	notWritable   string // "" while writable
	notMaster     roleRefusal
	failure       failure
	superseded    string // why another process is this broker now (P18)
	cut           cut
	stop          stopping
	retention     retention
	space         diskSpace
	damage        damage
	stepDown      stepDown
	sendQueue     sendQueue
	checkpoint    checkpoint
	saves         saves
	catchupReads  int
	catchupRetry  node.Time
	bootOp        uint64

	// Other nodes.
	replicas []*replica
	idlers   idlers
	up       upstream
	set      syncSet
	reg      registrar
	ns       namesrvs
	sessions map[node.SessionID]sessionKind // looked up, never ranged over
	heads    []wire.Replica                 // block of headers, see replicaHead

	services

	// Who this is.
	o         Options
	policy    AckPolicy
	check     storage.Check // how log bytes are judged
	storeHost storage.Host
	id        storage.Identity
	claim     ha.Claim       // does the store hold all it acknowledged? (P1)
	suspect   string         // why the store is not promotable; "" when it is fine
	highest   ha.MasterEpoch // highest epoch ever seen: lower ones are ignored
	fenced    ha.MasterEpoch // epoch whose authority was given up for good
	refusal   string         // why the controllers do not register this broker

	lastOp     uint64
	lastOpaque int32
	lastDial   uint64
}

// sessionKind says whose session an id is.
type sessionKind uint8

const (
	sessionClient sessionKind = 1 + iota
	sessionController
	sessionNamesrv
	sessionMasterAsk
	sessionUpstream
	sessionReplica
)

// New returns the broker of a store that was opened as r. It starts fenced: no
// role, no lease, nothing served for writing.
func New(o Options, r storage.Recovered) (*Broker, error) {
	if o.StoreHost == "" {
		o.StoreHost = o.Address
	}
	if err := o.Validate(); err != nil {
		return nil, err
	}
	b := &Broker{
		o: o, policy: o.policy(), id: r.Identity, claim: r.Claim, suspect: r.Suspect,
		highest: max(r.HighestEpoch, r.Epochs.Last().Epoch), epochs: r.Epochs, lineage: r.Log, confirm: min(r.Confirm, r.End),
		sessions: map[node.SessionID]sessionKind{},
	}
	b.check = storage.Check{MaxRecord: o.MaxRecordBytes(), Segment: o.MappedFileSizeCommitLog}
	if host, err := storage.ParseHost(o.StoreHost); err == nil {
		b.storeHost = host // a name that is no address leaves 0.0.0.0:0
	}
	b.fx = &b.out
	b.damage.found = r.Damage
	b.view.master, b.lease.mode = ha.NoBroker, o.WriteLease
	b.log.opened(r, o.MappedFileSizeCommitLog)
	b.queues.reset(r.Queues, r.End)
	b.checkpoint.persisted(r.End, b.confirm, o.MappedFileSizeCommitLog)
	b.services = newServices(o.ServiceOptions)
	b.noteStarted(r)
	b.resetMeta(r.Meta)
	if err := b.importTables(r.Config, r.ConfigEpoch); err != nil {
		return nil, err
	}
	b.warnUndelivered(r.Pending)
	b.reg.start(o.ControllerAddr)
	b.ns.start(o.NamesrvAddr)
	b.reg.step = firstStep(r.Identity)
	return b, nil
}

var _ node.Machine = (*Broker)(nil)

// begin starts a call at now.
func (b *Broker) begin(now node.Now) {
	if now.Mono < b.now.Mono { // numbers are boxed only on failure: this runs for each fact
		invariant.That(false, "the clock went back from %d to %d", b.now.Mono, now.Mono)
	}
	b.now = now
}

// SessionUp records a new stream.
func (b *Broker) SessionUp(now node.Now, s node.SessionID, p node.Peer) {
	b.begin(now)
	b.reg.news = true
	switch kind := b.sessions[s]; {
	case s&node.Dialled == 0 && p.Link == wire.Replication:
		b.replicaUp(s, p.Addr)
	case s&node.Dialled == 0:
		b.sessions[s] = sessionClient
	case kind == sessionController:
		if c := b.reg.conn(s); c != nil {
			*c = controllerConn{uplink: b.uplinkUp(&c.uplink, s), listed: c.listed}
			b.reg.nextLookup = min(b.reg.nextLookup, now.Mono)
		}
	case kind == sessionNamesrv:
		if c := b.ns.conn(s); c != nil {
			*c = namesrvConn{uplink: b.uplinkUp(&c.uplink, s)}
		}
	case kind == sessionMasterAsk:
		b.askUp()
	case kind == sessionUpstream:
		b.upstreamUp()
	default:
		b.fx.Closes = append(b.fx.Closes, s) // given up in the meantime
	}
}

// Receive records a frame: one switch from its session to its method.
func (b *Broker) Receive(now node.Now, s node.SessionID, f *wire.Frame) {
	b.begin(now)
	if f.Link == wire.Replication {
		b.replicationFrame(s, f)
		return
	}
	if f.Link != wire.Remoting {
		return
	}
	kind := b.sessions[s]
	if kind == sessionClient {
		if f.Head.Response() || !b.serveHA(s, f) {
			b.serve(now, s, f)
		}
		return
	}
	b.reg.news = true
	switch kind {
	case sessionMasterAsk:
		b.askAnswer(f)
	case sessionController:
		b.controllerFrame(s, f)
	case sessionNamesrv:
		if c := b.ns.conn(s); c != nil {
			b.registerAnswered(c, f)
		}
	}
}

// replicationFrame hands a frame to the session it came on: a slave's, or the master's.
func (b *Broker) replicationFrame(s node.SessionID, f *wire.Frame) {
	if f.Replica == nil {
		return
	}
	if r := b.replicaOf(s); r != nil {
		b.replicaFrame(r, f)
	} else if s == b.up.session {
		b.upstreamFrame(f)
	}
}

// controllerFrame hands an answer to the request it answers; a late one finds none.
func (b *Broker) controllerFrame(s node.SessionID, f *wire.Frame) {
	c := b.reg.conn(s)
	if c == nil {
		return
	}
	c.asked = 0
	if !f.Head.Response() {
		if f.Head.Code == wire.ReqRoleChanged {
			b.roleNotice(f) // one-way: a notice that cannot be read is none
		}
		return
	}
	for i := range c.beats {
		if c.beats[i].answers(s, f) {
			b.heartbeatAnswer(c, &c.beats[i], f)
			return
		}
	}
	switch {
	case c.lookup.answers(s, f):
		b.lookupAnswer(c, f)
	case b.reg.main.answers(s, f):
		b.stepAnswer(f)
	case b.reg.poll.answers(s, f):
		b.pollAnswer(f)
	case b.stop.elect.answers(s, f):
		b.handoverAnswer(f)
	default:
		b.alterAnswer(s, f)
	}
}

// SessionDown records the end of a stream, or a dial that failed.
func (b *Broker) SessionDown(now node.Now, s node.SessionID, reason string) {
	b.begin(now)
	b.reg.news = true
	kind := b.sessions[s]
	delete(b.sessions, s)
	switch kind {
	case sessionClient:
		b.servicesSessionDown(now, s)
	case sessionReplica:
		b.replicaDown(s, reason)
	case sessionUpstream, sessionMasterAsk:
		b.upstreamDown(s, reason)
	case sessionController:
		if c := b.reg.conn(s); c != nil {
			if s == c.spare {
				c.spare = 0
			} else {
				*c = controllerConn{uplink: b.uplinkDown(&c.uplink), listed: c.listed}
			}
		}
	case sessionNamesrv:
		if c := b.ns.conn(s); c != nil {
			if s == c.spare {
				c.spare = 0
			} else {
				*c = namesrvConn{uplink: b.uplinkDown(&c.uplink)}
			}
		}
	}
}

// DiskDone records the end of an operation.
func (b *Broker) DiskDone(now node.Now, r *storage.Result) {
	b.begin(now)
	b.diskDone(r)
}

// changed notes that the structure changed: parts further up have to look again.
func (b *Broker) changed() {
	b.turns++
	b.reg.news = true
}

// maxTurns bounds how often one Settle goes through its list; each further turn
// needs a change of role, set, stop or cut, and those have an order.
const maxTurns = 16

// Settle derives every effect from the state.
func (b *Broker) Settle(now node.Now, fx *node.Effects) {
	b.begin(now)
	fx.Take(&b.out)
	b.fx = fx
	if b.role.serving() && b.lastSettle != 0 && now.Mono.Sub(b.lastSettle) > b.o.HAMaxTimeSlaveNotCatchup/2 {
		b.settleStall()
	}
	b.lastSettle = now.Mono
	for turn := 0; ; turn++ {
		if turn == maxTurns {
			invariant.That(false, "settle does not settle: role %s, stop %d, cut %v", b.role.String(), b.stop.stage, b.cut)
		}
		before := b.turns
		b.settle()
		if b.turns == before || fx.Exit != nil {
			break
		}
	}
	b.fx = &b.out
}

// settle is the broker, read from top to bottom in the order data flows: who may
// write; who is connected; what is proven, shown and answered; what clients asked
// for; what goes to disk and replicas; upkeep; what others are told. Most calls have
// something for a few parts only, so a part that needs an occasion is entered when there
// is one.
func (b *Broker) settle() {
	if b.moves() {
		b.settleNotice()
		b.settleRole()
		b.settleStop()
		b.settleCut()
		b.settleDemotion()
		b.settlePromotion()
		b.settleLease()
	}
	b.settleSessions()
	switch {
	case b.role.serving():
		b.settleSet()
		b.settleConfirm()
	case b.role.following(): // shows what its master has confirmed and its own disk holds
		b.confirm = max(b.confirm, min(b.up.confirm, b.log.durable))
	}
	if b.waiters.queue.len() > 0 {
		b.settleWaiters()
	}
	if b.sendQueue.sends.len() > 0 {
		b.settleSendQueue()
	}
	b.settleQueues()
	b.settleServices(b.now)
	b.settleLog()
	b.settleTransfers()
	if b.role.following() {
		b.settleFollow()
	}
	b.settleCheckpoint()
	b.settleDamage()
	if b.now.Mono >= b.space.next {
		b.measureDisk()
	}
	if b.tables.stale {
		b.settleJSONTables()
	}
	if b.raising != 0 {
		b.settleBoot()
	}
	if b.saves.wanted {
		b.settleSaves()
	}
	if b.now.Mono >= b.retention.next {
		b.settleRetention()
	}
	if idle := b.now.Mono >= b.log.quietSince.Add(b.o.TailIdle); idle || b.tail.held > b.o.MaxTailBytes {
		b.settleTail(idle)
	}
	b.settleWritable()
	if b.reg.news || b.now.Mono >= b.reg.due {
		b.settleUplinks()
	}
	if b.failed() || b.superseded != "" || b.leaving != nil {
		b.settleLeaving()
	}
}

// moves reports whether something of what this broker is may have to change: its role, its
// lease, its life or the end of its log.
func (b *Broker) moves() bool {
	return b.reg.notice.at != 0 || b.view.epoch > b.role.epoch || b.role.pending() ||
		b.lease.open && !b.lease.held(b.now.Mono) || b.stop.stage != stopNot || b.cut.wanted
}

// settleStall gives every member a full period after this broker itself stood
// still: its own pause looks like everybody else's (P15).
func (b *Broker) settleStall() {
	for i := range b.set.clocks {
		b.set.clocks[i].caughtUp, b.set.clocks[i].lagging = b.now.Mono, false
	}
	for _, r := range b.replicas {
		r.heard = b.now.Mono
	}
	b.emit(event.Event{Kind: event.Mark, Broker: b.id.Broker, Text: "stalled master gives its members time"})
}

// settleLeaving ends the life when something decided so.
func (b *Broker) settleLeaving() {
	b.settleFailure()
	switch {
	case b.fx.Exit != nil:
	case b.superseded != "":
		b.fx.Exit = &node.Exit{Code: node.ExitRefused, Reason: b.superseded}
	case b.leaving != nil:
		b.fx.Exit = b.leaving
	}
}

// Deadline is the earliest instant at which Settle would do something by itself.
func (b *Broker) Deadline() node.Time {
	d := min(b.leaseDeadline(), b.checkpointDeadline(), b.uplinksDeadline(), b.servicesDeadline(), b.space.next, b.sendQueue.deadline())
	if len(b.replicas) > 0 || b.idlers.count > 0 {
		d = min(d, b.replicasDeadline())
	}
	if b.waiters.queue.len() > 0 { // the oldest is answered without proof then
		d = min(d, b.waiters.queue.front().deadline)
	}
	if b.role.serving() {
		d = min(d, b.setDeadline())
	}
	if b.role.following() {
		d = min(d, b.followDeadline())
	}
	if b.stop.stage != stopNot {
		d = min(d, b.stopDeadline())
	}
	if max(b.log.retry, b.log.prepareRetry) > b.now.Mono || b.log.syncDue != 0 {
		d = min(d, b.logDeadline())
	}
	if b.saves.wanted {
		d = min(d, b.savesDeadline())
	}
	// These are far away most of the time, and then nobody asks whether they count.
	if b.queues.since.Add(b.o.QueueFlushInterval) < d {
		d = min(d, b.queuesDeadline())
	}
	if b.tables.stale && b.tables.due < d {
		d = min(d, b.jsonTablesDeadline())
	}
	if b.retention.next < d {
		d = min(d, b.retentionDeadline())
	}
	if b.log.quietSince.Add(b.o.TailIdle) < d {
		d = min(d, b.tailDeadline())
	}
	return d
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
	b.log.check()
	b.queues.check(b.confirm)
	b.checkWaiters()
	b.checkReplicas()
	b.checkSet()
	b.checkConfirm()
	b.checkUplinks()
	invariant.That(b.epochs.Valid(), "epoch list %v is out of order", b.epochs)
	invariant.That(len(b.epochs) == 0 || b.epochs.Last().Start < b.log.end, "epoch %d starts at %d, the log ends at %d", b.epochs.Last().Epoch, b.epochs.Last().Start, b.log.end)
	invariant.That(b.role.epoch <= b.highest, "role of epoch %d, highest seen %d", b.role.epoch, b.highest)
	invariant.That(!b.role.serving() || b.epochs.Last().Epoch == b.role.epoch, "serving epoch %d, the log's last is %d", b.role.epoch, b.epochs.Last().Epoch)
}
