package model

import (
	"cmp"
	"math"
	"strconv"
	"strings"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/scenarios/internal/harness/faultmodel"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage"
)

// brokerState is what the model follows of one incarnation of a broker, beside its disk.
type brokerState struct {
	// toldNone has the queues in which a connection was told that a group has no offset, and has not asked for the end since.
	toldNone map[askedQueue]bool
	o        *broker.Options
	log      *promise.Log // nil if the disk may have changed since it was read
	// recovered says that it has read its store. Until then it knows no table and no queue.
	recovered bool
	// limited says that a limit is below its default, so that an ordinary load may meet it.
	limited bool
	// shown is the least that the confirm offset can be.
	shown ha.LogOffset
	told  logEnd // see tell
	// opened is where its log ended at its start or its last truncation.
	opened     ha.LogOffset
	unroutedAt int64       // when a name server last told it of no route
	lookup     routeLookup // its last
	// failedAt is when a write last failed.
	failedAt int64
	writes   int // to the log
	expiries []expiry
	// changes counts truncations and changes of role. changedAt is the time of the last.
	changes   int
	changedAt int64
	// outdated is the newest connection that it had accepted when it last lost its role, or just after.
	outdated  node.SessionID
	demotedAt int64
	senders   map[sender]node.SessionID // the newest connection of each
	relays    map[node.SessionID]bool   // the connections of proxies and forwarding brokers
	streams   []stream
	advice    advice
	portrait  selfPortrait
	// writableSince is when it last began to take writes. It is math.MaxInt64 while it takes none.
	writableSince int64
	clients       clients
	traffic       traffic
	lockAsked     map[lockRequest]int64 // when each client last did
	// popAnswered is when it last answered a pop, and popBefore when it answered the one before.
	popAnswered, popBefore int64
	lastPoll               map[string]int         // the number of each group's last pop or notification
	firstPoll              map[subscription]int64 // when the first one for each topic arrived
	// written has the ends of the log at some times, oldest first. See sweepBroker.
	written []logEnd

	configured map[string]*wire.TopicConfig // the topics of its file
	overridden map[string]*broker.Options   // by the text of the overrides
}

// routeLookup is a broker's request for a route.
type routeLookup struct {
	at      int64
	session node.SessionID
}

// expiry is a deletion of segments. The log begins at first afterwards.
type expiry struct {
	at    int64
	first ha.LogOffset
}

func newBrokerState(o *broker.Options) *brokerState {
	return &brokerState{
		o: o, limited: setup.HasSmallLimit(o), writableSince: math.MaxInt64,
		traffic: traffic{pulled: map[string]int64{}}, lockAsked: map[lockRequest]int64{}, lastPoll: map[string]int{},
		senders: map[sender]node.SessionID{}, relays: map[node.SessionID]bool{}, firstPoll: map[subscription]int64{},
		configured: configuredTopics(o), overridden: map[string]*broker.Options{"": o},
	}
}

// show notes an offset that the broker takes for confirmed. Of the records that it has found on its disk, it
// may have to read the queue entries first.
func (b *brokerState) show(confirmed ha.LogOffset, now int64) {
	if confirmed >= b.opened {
		b.shown = max(b.shown, confirmed)
	} else {
		b.tell(confirmed, now)
	}
}

// tell notes an offset that the broker must show after showLimit.
func (b *brokerState) tell(confirmed ha.LogOffset, now int64) {
	if confirmed > b.shown && b.told.end <= b.shown {
		b.told = logEnd{now, confirmed}
	}
}

// showLimit is how long a calm broker may take to show what it knows to be confirmed.
const showLimit = time.Second

func (m *Model) seeBrokerEvent(p *process, e event.Event) {
	b := p.broker
	switch e.Kind {
	case event.Started:
		b.log, b.recovered = nil, true
		b.portrait = selfPortrait{} // it may have opened its store again
		b.opened = e.Off
	case event.PromotionBegun:
		// A slave shows only what it has synced, and with this class its master confirms more. Those last messages are then
		// late, until the new master has its set. No consumer is moved because of them.
		if b.o.AckClass == ha.ClassReceived {
			b.told = logEnd{}
		}
	case event.Truncated:
		b.shown, b.told, b.opened = 0, logEnd{}, min(e.Off, e.Off2)
		m.forgetDoubts(p.name)
		fallthrough
	case event.Serving, event.RoleApplied, event.Following, event.RebuildNeeded:
		b.changes, b.changedAt = b.changes+1, e.At
	case event.Demoted:
		b.demotedAt = e.At
		b.outdated = math.MaxUint64
		b.changes, b.changedAt = b.changes+1, e.At
		b.writableSince = math.MaxInt64
	case event.Writable:
		b.writableSince = e.At
	case event.NotWritable:
		b.writableSince = math.MaxInt64
	}
}

// OnDisk follows the end and the beginning of each broker's log.
func (m *Model) OnDisk(name string, r *storage.Result) {
	p := m.processes[name]
	if p == nil || p.broker == nil {
		return
	}
	if r.Op.Lane != storage.LaneRead && r.Op.Lane != storage.LaneQueue && r.Op.Kind != storage.OpSync {
		p.broker.log = nil
	}
	switch b, now := p.broker, m.world.Now(); {
	case r.Err != nil && r.Op.Lane != storage.LaneRead:
		b.failedAt = now
	case r.Op.Kind == storage.OpAppend:
		b.writes++
	case r.Op.Kind == storage.OpExpire:
		b.expiries = append(b.expiries, expiry{now, ha.LogOffset(r.Offset)})
	case r.Op.Kind == storage.OpTruncate:
		b.shown, b.told = 0, logEnd{}
		b.changes++
		m.forgetDoubts(name)
		m.promises.Log(name) // It must see the cut, before a copy brings the same bytes back.
	}
}

type logEnd struct {
	at  int64
	end ha.LogOffset
}

// confirmLimit is how long a master of a calm cluster may take to confirm a record that it has written.
// A DLedger leader finds a member that has returned only with its heartbeats, which follow from the election timeout.
func confirmLimit(o *broker.Options) time.Duration {
	const usual = 5 * time.Second
	if o.Mode == broker.ModeDLedger {
		return max(usual, 2*o.DLegerElectionTimeout)
	}
	return usual
}

// sweepBroker looks for notices that are overdue, and takes what must be confirmed by now for shown.
func (m *Model) sweepBroker(p *process) {
	m.sweepClients(p)
	b, now := p.broker, m.world.Now()
	if b.outdated == math.MaxUint64 && now-b.demotedAt > int64(time.Second) && !m.truth.Troubled(p.name, now-int64(time.Second)) {
		b.outdated = m.world.Node(p.name).LastAccepted()
	}
	if now-b.told.at > int64(showLimit) && b.told.end > b.shown {
		if !m.truth.Troubled(p.name, b.told.at) && m.world.DiskBacklog([]string{p.name}) == 0 {
			b.shown = b.told.end
		}
		b.told.at = now
	}
	if b.writableSince > now || m.setup.LoadPercent > 0 || !m.truth.Unscripted {
		b.written = nil
		return
	}
	if n := len(b.written); n == 0 || now-b.written[n-1].at > int64(time.Second) {
		_, end := m.promises.Log(p.name).Range()
		b.written = append(b.written, logEnd{now, end})
	}
	if oldest := b.written[0]; now-oldest.at > int64(confirmLimit(b.o)) {
		b.written = b.written[1:]
		if b.writableSince < oldest.at && m.AllCalm(oldest.at) && m.judge.Retransmitted == 0 && m.setup.SlowCopies() == "" {
			b.shown = max(b.shown, oldest.end)
		}
	}
}

// atBroker is what an exchange notes of a broker.
type atBroker struct {
	// from is where its log ended on the disk when the request arrived, and to where it did when the answer left.
	from, to  ha.LogOffset
	shownThen ha.LogOffset
	// epoch is the one in which it was master from the request to the answer, or 0.
	epoch ha.MasterEpoch
	// ledEver says that it was master at the request or at the answer.
	ledEver bool
	// steady says that it had one role all the time, and has not cut its log. writable says that it took writes all the time.
	steady, writable  bool
	changesThen       int
	writesThen        int   // at the answer
	wallThen, wallNow int64 // the broker's wall clock at the request and at the answer

	// Of a heartbeat: its registrations, whether a new member joins, and whether the broker must ask for subscriptions.
	// Of an unregistration: those that it ends, and whether a member leaves.
	entered            []*membership
	joins              bool
	wantsSubscriptions Fact

	// Of a request for a report: the open streams, and how many the broker had ever had.
	streamsThen   []stream
	streamsBefore int
	alteringThen  bool // see advice

	// Of a pop with an attempt id: how many have had that id, with this one.
	try int
	// Of a send: a newer connection of its host has sent to its topic.
	overtaken bool

	// Of a request that the broker hands to a client: the connection and opaque of that call, and how it has ended.
	calledOn       node.SessionID
	call           int32
	clientAnswered bool
	clientSaid     string
}

func (x *Exchange) arriveAtBroker() {
	_, x.from = x.log().Range()
	x.shownThen, x.changesThen = x.broker.shown, x.broker.changes
	x.epoch, _ = x.judge.Serving(x.name)
	x.wallThen = x.world.WallMillis(x.name)
	if !wire.IsSend(x.Request.Head.Code) {
		x.dropClosed(x.process)
	}
}

func (x *Exchange) leaveBroker() {
	_, x.to = x.log().Range()
	x.steady = x.changesThen == x.broker.changes && x.judge.InRole(x.name)
	x.writesThen = x.broker.writes
	x.wallNow = x.world.WallMillis(x.name)
	if x.Request.Head.Code == wire.ReqPop {
		x.broker.popAnswered, x.broker.popBefore = x.Answered, x.broker.popAnswered
	}
	if !wire.IsSend(x.Request.Head.Code) {
		x.dropClosed(x.process)
	}
	x.writable = x.broker.writableSince < x.Asked
	x.ledEver = x.epoch != 0 || x.judge.Answering(x.name) != 0 || x.changesThen != x.broker.changes
	if !x.steady {
		x.epoch = 0
	}
	if x.changesThen != x.broker.changes {
		x.shownThen = min(x.shownThen, x.broker.shown)
	}
}

// log looks at the disk only if something may have changed it.
func (x *Exchange) log() *promise.Log {
	if x.broker.log == nil {
		x.broker.log = x.promises.Log(x.name)
	}
	return x.broker.log
}

// OnFault forgets what was read of the disks.
func (m *Model) OnFault(*sim.Fault, bool) {
	for _, p := range m.processes { // tidy:unordered each is changed alone
		if p.broker != nil {
			p.broker.log = nil
		}
	}
}

func (x *Exchange) options() *broker.Options { return x.broker.o }

// asMaster returns the options with which the broker would lead. A classic slave that is promoted gets the first master's role.
func (x *Exchange) asMaster() *broker.Options {
	o := *x.broker.o
	if o.Mode == broker.ModeClassic {
		o.BrokerRole = x.setup.View().Broker(setup.BrokerNode(setup.GroupIndex(x.group()), 0)).BrokerRole
	}
	return &o
}

// wall is what the broker's clock has shown during the exchange. A fault may have stepped it in between.
func (x *Exchange) wall() Span {
	slack := 1 + judge.Faults(x.truth.Truth).Clocks(x.Answered, func(name string) bool { return name == x.name }).Wall.Milliseconds()
	return Span{x.wallThen - slack, x.wallNow + slack}
}

func (x *Exchange) group() string { return setup.GroupOf(x.name) }

// leads is the fact that the broker is a serving master.
func (x *Exchange) leads() Fact { return Fact{x.ledEver, x.epoch != 0} }

// harmed reports whether a fault may have taken something from the broker's disk, or made it unreadable.
func (x *Exchange) harmed() bool {
	return judge.Harmed(x.truth.Truth, x.name) || len(x.truth.Scars(x.name)) > 0
}

// values lists what a row of the broker's tables has been during the exchange.
func (x *Exchange) values(row promise.Row) []string { return x.tables().Values(row, x.from) }

// tables returns the log for a look at its rows. A broker without a role may be deriving them anew.
func (x *Exchange) tables() *promise.Log {
	log := x.log()
	x.readTables = true
	x.SkipIf(!log.Complete() || !x.steady || x.epoch == 0 && x.harmed())
	return log
}

// numbers is values for a row of numbers. An absent row has the given one.
func (x *Exchange) numbers(row promise.Row, absent int64) (all []int64) {
	for _, text := range x.values(row) {
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			n = absent
		}
		all = append(all, n)
	}
	return all
}

// relays reports whether the answer passes on one that the broker has got. A slave sends a consumer back to the master.
func (x *Exchange) relays(heard *wire.Frame) bool {
	if x.Answer.Head.Remark == wire.RemarkOffsetWasReset && !x.Request.Head.Sealed { // stock clients get RocketMQ's answer
		return strings.HasPrefix(heard.Head.Remark, wire.RemarkOffsetWasReset) && x.Answer.Head.Code == wire.CodeSuccess
	}
	if x.Request.Head.Code == wire.ReqHeartbeat { // a broker forwards with the proxy's relay
		heard = keep(heard)
		asksForSubscriptions(x, heard)
	}
	if heard.PullOK != nil && x.Answer.PullOK != nil {
		heard = new(*heard)
		heard.PullOK = new(*heard.PullOK)
		heard.PullOK.SuggestWhichBrokerID = x.Answer.PullOK.SuggestWhichBrokerID
	}
	return saysTheSame(heard, x.Answer)
}

// brokerUnable has the causes that may explain the refusal of any request.
func brokerUnable(x *Exchange) bool {
	head := &x.Answer.Head
	disturbed := !x.Calm(x.name, x.Asked)
	switch head.Code {
	case wire.CodeSystemBusy:
		return x.broker.limited || x.setup.LoadPercent > 0 || x.epoch == 0 || !x.AllCalm(x.Asked) || !x.truth.Unscripted
	case wire.CodeServiceNotAvailable, wire.CodeSlaveNotAvailable:
		return x.epoch == 0 || disturbed && !x.writable
	case wire.CodeSystemError:
		return x.PassedOn || x.harmed() || !x.steady || x.misrouted() || x.broker.failedAt >= x.Asked
	case wire.CodeNoPermission:
		return x.guarded() && strings.HasPrefix(head.Remark, acl.DeniedRemark)
	case wire.CodeGoAway:
		return disturbed
	}
	return false
}

// refusesLiteTopic allows the refusal of a request for a lite topic.
func (x *Exchange) refusesLiteTopic() {
	name, _ := x.Request.Head.Ext.Get("liteTopic")
	x.RefusesIf(Known(name != ""), wire.CodeInvalidParameter, "lite topics are not served")
}

// guarded reports whether the broker may check who asks.
func (x *Exchange) guarded() bool { return x.setup.FromFiles() || !x.truth.Unscripted }

// misrouted reports a request that names another broker group.
func (x *Exchange) misrouted() bool {
	meant, _ := x.Request.Head.Ext.Get("bname")
	if x.Request.Pull != nil {
		meant = x.Request.Pull.BrokerName
	}
	return meant != "" && meant != x.group()
}

// writes allows the refusals of a request that needs a record: the broker takes no writes, or its replicas or its disk are late.
func (x *Exchange) writes() {
	if x.Answer.Head.Code == wire.CodeSuccess {
		return
	}
	o := x.options()
	timedOut := time.Duration(x.Answered-x.Asked) >= min(o.SlaveTimeout, o.SyncFlushTimeout)*9/10
	unable := Maybe(x.epoch == 0 || !x.writable || timedOut || x.truth.Troubled(x.name, x.Asked))
	switch code := x.Answer.Head.Code; code {
	case wire.CodeSystemError, wire.CodeFlushSlaveTimeout, wire.CodeFlushDiskTimeout:
		// A client that may not hear a refusal gets "outcome unknown" in the place of CodeSystemBusy.
		overloaded := code == wire.CodeSystemError && x.Request.MayBeUnheard() && !x.AllCalm(x.Asked)
		x.RefusesIf(unable.Or(Maybe(overloaded)), code, "")
	case wire.CodeSystemBusy, wire.CodeServiceNotAvailable, wire.CodeSlaveNotAvailable:
		// These promise that nothing was done. A master also gives them while a slow peer holds its log up.
		// Once it has been replaced, it refuses the sends of older connections, however late they come.
		outdated := x.id.session <= x.broker.outdated && code == wire.CodeServiceNotAvailable && wire.IsSend(x.Request.Head.Code)
		crowded := code == wire.CodeServiceNotAvailable && len(x.open) >= o.MaxWaiters/2 // the rest may be one-way, or its own
		x.RefusesIf(Maybe(unable.Ever || outdated || crowded || !x.AllCalm(x.Asked)), code, "")
	}
}

// needsStore demands that a broker which waits for a repair of its store answers only those who can help.
func (x *Exchange) needsStore() {
	switch x.Request.Head.Code {
	case wire.ReqGetHealth, wire.ReqReadLog, wire.ReqSkipDamaged:
	default:
		if !x.broker.recovered && x.Answer.Head.Code == wire.CodeSuccess {
			x.Malformed("allowed is only a refusal, because the broker has not recovered its store")
		}
	}
}

// needsMaster demands that no other broker than a master answers with success.
func (x *Exchange) needsMaster() {
	if !x.ledEver && x.Answer.Head.Code == wire.CodeSuccess {
		x.Malformed("allowed is only a refusal, because the broker is no master")
	}
}

func (x *Exchange) writesAsMaster() {
	x.writes()
	x.needsMaster()
}

// brokerPatience is the time for which the request asks to be held, and the time that replicas, disks and peers may take.
func brokerPatience(x *Exchange) time.Duration {
	withheld := wire.MisreadsRefusal(&x.Request.Head) || x.Request.MayBeUnheard() || x.Request.Head.Code == wire.ReqSendBack
	crowded := x.setup.LoadPercent > 0 || !x.truth.Unscripted || x.world.Unsent(x.name, x.id.session) > 0
	owesClientsAnswer := x.id.session&node.Dialled != 0 && len(x.Heard) > 0 // to the master whose call it has passed on
	if withheld || crowded || x.PassedOn && !owesClientsAnswer || !x.AllCalm(x.Asked) {
		return 0
	}
	var millis int64
	if h, err := x.Request.PullRequest(); err == nil {
		millis = h.SuspendTimeoutMillis
	} else if h, err := x.Request.PopRequest(); err == nil {
		millis = h.PollTime
	}
	const peersAndDisks = 10 * time.Second
	o := x.options()
	held := time.Duration(min(millis, time.Hour.Milliseconds())) * time.Millisecond
	return held + held/10 + 2*max(o.SlaveTimeout, o.SyncFlushTimeout) + peersAndDisks
}

// brokerAddress draws a broker, mostly a master. Some questions go through a proxy.
func brokerAddress(d *Draw) string {
	g := d.Rnd.Intn(d.setup.Groups)
	d.Node = setup.BrokerNode(g, d.Rnd.Intn(d.setup.Brokers()))
	if master := d.masterOf(g); d.Rnd.Chance(2, 3) {
		d.Node = cmp.Or(master, d.Node)
		if d.setup.Proxies > 0 && d.Rnd.Chance(1, 3) {
			return setup.Addr(setup.ProxyNode(d.Rnd.Intn(d.setup.Proxies)), setup.ProxyPort+1+g)
		}
	}
	if d.processes[d.Node] == nil {
		return ""
	}
	return setup.Addr(d.Node, setup.BrokerPort)
}

// masterOf is the broker of a group that serves in the highest epoch, or "".
func (m *Model) masterOf(group int) (master string) {
	var newest ha.MasterEpoch
	for i := range m.setup.Brokers() {
		if epoch, _ := m.judge.Serving(setup.BrokerNode(group, i)); epoch > newest {
			master, newest = setup.BrokerNode(group, i), epoch
		}
	}
	return master
}

// lastExpired is where the log begins after the newest deletion, or 0.
func (x *Exchange) lastExpired() ha.LogOffset {
	if n := len(x.broker.expiries); n > 0 {
		return x.broker.expiries[n-1].first
	}
	return ha.LogOffset(x.began())
}

// firstKept is where the broker may take its log to begin. It hears of a deletion a little later.
func (x *Exchange) firstKept() (least, most ha.LogOffset) {
	least, _ = x.log().Range()
	most = least
	for i, e := range x.broker.expiries {
		if e.at <= x.Answered {
			most = max(most, e.first)
		}
		if heard := e.at < faultmodel.Lately(x.Asked) && x.Calm(x.name, x.Asked); !heard && i == 0 {
			least = 0 // the log may have been read only after this deletion
		} else if heard {
			least = max(least, e.first)
		}
	}
	return least, most
}
