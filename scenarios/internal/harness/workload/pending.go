package workload

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/cluster"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/load"
	"lockstep/scenarios/internal/harness/promise"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage"
)

const (
	// PendingTopic receives the delayed and transactional messages, in the first group.
	PendingTopic = "DrillPending"

	pendingNode  = "x2"
	pendingGroup = "drill-transactions"
	retryPrefix  = "%RETRY%"
	maxSendBacks = 3 // each makes a topic and a group
	pendingTick  = 100 * time.Millisecond
	pendingBeat  = 2 * time.Second
)

// PendingLoad sends delayed, timer, retried and transactional messages. It never repeats a
// send, so a second copy is the broker's. No fault is injected at its node.
type PendingLoad struct {
	run       *cluster.Cluster
	post      *load.Postman
	rnd       *prng.Source
	messages  []*pendingMessage
	byKey     map[string]*pendingMessage
	sendBacks int
	log       pendingLog
	// The kinds of message that the user's settings rule out.
	noTransactions, noTimers, noRecalls, noLevels bool
}

type pendingMessage struct {
	checker.Pending
	body    []byte // nil for a message that was sent back
	queue   int32
	recalls int // how many recalls have succeeded or may have
}

// StartPending starts the workload. It returns nil if the setup has none.
func StartPending(r *cluster.Cluster) *PendingLoad {
	if r.Setup.PendingRate == 0 {
		return nil
	}
	l := &PendingLoad{run: r, rnd: prng.New(prng.Hash(r.Seed, prng.HashString(setup.PendingOption))), byKey: map[string]*pendingMessage{}}
	l.post = load.NewPostman(func() { r.World.Wake(pendingNode) }, l.answerCheck)
	r.World.Add(sim.NodeSpec{Name: pendingNode, Steady: true, Boot: func(sim.Life) (node.Machine, sim.Doer, error) { return l.post, nil, nil }})
	s, v := r.Setup, r.Setup.View()
	l.noTransactions = s.LeavesOut("transactions", cmp.Or(v.SmallTables(), noTransactions(v), noCheckBacks(v)))
	l.noTimers = s.LeavesOut("timer messages", cmp.Or(v.SmallTables(), noTimers(v)))
	l.noRecalls = s.LeavesOut("recalls", noRecalls(v))
	l.noLevels = s.LeavesOut("delay levels and send-backs", cmp.Or(v.SmallTables(), slowLevels(v, 2)))
	createTopics(r, "pending", Topic{PendingTopic, 2})
	r.World.Observe(&expiries{load: l})
	l.every(pendingTick, l.readLog)
	l.every(pendingBeat, l.heartbeat)
	l.every(time.Second/time.Duration(r.Setup.PendingRate), l.sendOne)
	return l
}

func (l *PendingLoad) every(d time.Duration, do func()) {
	l.run.After(d, func() {
		do()
		l.every(d, do)
	})
}

func (l *PendingLoad) now() time.Duration { return time.Duration(l.run.World.Now()) }

func (l *PendingLoad) upTo(d time.Duration) time.Duration {
	return time.Duration(l.rnd.Between(1, d.Milliseconds())) * time.Millisecond
}

// heartbeat registers the producer, and replaces a connection that does not answer.
func (l *PendingLoad) heartbeat() {
	addr, answered := l.address(), false
	body := wire.MarshalBody(wire.HeartbeatData{ClientID: pendingNode, ProducerDataSet: []wire.ProducerData{{GroupName: pendingGroup}}})
	l.post.Post(addr, wire.NewRequest(wire.ReqHeartbeat, 0, nil, body), func(*wire.Frame) { answered = true })
	l.run.After(pendingBeat*3/2, func() {
		if !answered {
			l.post.HangUp(addr)
		}
	})
}

// ask calls done if a request succeeds.
func (l *PendingLoad) ask(addr string, f wire.Frame, done func(*wire.Frame)) {
	l.post.Post(addr, f, func(f *wire.Frame) {
		if f.Head.Code == wire.CodeSuccess {
			done(f)
		}
	})
}

func (l *PendingLoad) add(delay time.Duration, size int) *pendingMessage {
	n := len(l.messages)
	m := &pendingMessage{
		Pending: checker.Pending{Key: "pending-" + strconv.Itoa(n), Sent: l.now(), Delay: delay},
		body:    bytes.Repeat([]byte{byte(n)}, size),
	}
	l.messages, l.byKey[m.Key] = append(l.messages, m), m
	return m
}

func (l *PendingLoad) sendOne() {
	plain := l.run.Load
	if !plain.Ready() || l.run.Healing || plain.Idle || !plain.Offer() {
		return
	}
	m := l.add(0, 1+l.rnd.Intn(l.run.Setup.BodyBytes))
	m.queue = int32(l.rnd.Intn(2))
	switch kind := l.rnd.Intn(10); {
	case kind < 4:
		l.transact(m)
	case kind < 8:
		l.sendTimer(m)
	case l.noLevels:
	case kind == 8 && l.sendBacks < maxSendBacks && l.log.lastCopy > 0:
		l.sendBacks++
		m.Delay, m.body = l.levelDelay(2), nil
		h := &wire.SendBackRequest{Offset: int64(l.log.lastCopy), Group: m.Key, DelayLevel: 2}
		l.ask(l.address(), wire.NewRequest(wire.ReqSendBack, 0, h, nil), func(*wire.Frame) { m.Accepted = true })
	default:
		level := l.rnd.Between(1, 2)
		m.Delay = l.levelDelay(level)
		l.send(l.address(), m, storage.AppendProperty(nil, "DELAY", strconv.FormatInt(level, 10)), nil)
	}
}

// levelDelay is the shortest delay that a master gives a level.
func (l *PendingLoad) levelDelay(level int64) time.Duration {
	var delays []time.Duration
	for _, o := range l.run.Setup.View().Masters() {
		delays = append(delays, o.MessageDelayLevel.Delay(level))
	}
	return slices.Min(delays)
}

func timerProperty(delay time.Duration) []byte {
	return storage.AppendProperty(nil, "TIMER_DELAY_MS", strconv.FormatInt(delay.Milliseconds(), 10))
}

func (l *PendingLoad) send(addr string, m *pendingMessage, properties []byte, then func(*wire.SendMessageResponse)) {
	h := &wire.SendMessageRequest{ProducerGroup: pendingGroup, Topic: PendingTopic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 2, QueueID: m.queue,
		Properties: string(storage.AppendProperty(properties, "UNIQ_KEY", m.Key))}
	l.ask(addr, wire.NewRequest(wire.ReqSendMessage, 0, h, m.body), func(f *wire.Frame) {
		m.Accepted = true
		if answer, err := judge.AnswerOf(f); err == nil && then != nil {
			then(&answer)
		}
	})
}

// Burst sends n timer messages with one delay to the master, and returns their keys in order.
func (l *PendingLoad) Burst(n, size int, delay time.Duration) (keys []string) {
	for range n {
		m := l.add(delay, size)
		l.send(setup.Addr(l.run.One("@master/a"), setup.BrokerPort), m, timerProperty(delay), nil)
		keys = append(keys, m.Key)
	}
	return keys
}

// sendTimer sends a timer that may outlast the retention time. Some are recalled, a few too late.
func (l *PendingLoad) sendTimer(m *pendingMessage) {
	if l.noTimers {
		return
	}
	m.Delay = l.upTo(5*time.Second + min(2*l.run.Setup.Reserved, 25*time.Second))
	l.send(l.address(), m, timerProperty(m.Delay), func(answer *wire.SendMessageResponse) {
		for range setup.Pick(l.rnd, 0, 0, 0, 1, 2) {
			l.run.After(l.upTo(m.Delay*5/4), func() {
				l.recall(m, answer.RecallHandle)
			})
		}
	})
}

// recall withdraws a timer. If the only try is refused, the timer is owed again.
func (l *PendingLoad) recall(m *pendingMessage, handle string) {
	if l.noRecalls {
		return
	}
	m.recalls++
	h := &wire.RecallRequest{Topic: PendingTopic, RecallHandle: handle}
	l.post.Post(l.address(), wire.NewRequest(wire.ReqRecallMessage, 0, h, nil), func(f *wire.Frame) {
		if f.Head.Code == wire.CodeSuccess {
			m.Recalled = true
			l.run.Mark(Recalled)
		} else if f.Head.Code == wire.CodeIllegalOperation && l.run.Judge.Resent[handle] == 0 {
			m.recalls--
		}
	})
}

// transact sends a half message, and its decision never, once or twice.
func (l *PendingLoad) transact(m *pendingMessage) {
	if l.noTransactions {
		return
	}
	m.Half, m.Withdrawn = true, l.rnd.Chance(1, 3)
	var properties []byte
	if l.rnd.Chance(1, 5) && !l.noTimers {
		m.Delay = l.upTo(2 * time.Second)
		properties = timerProperty(m.Delay)
	}
	l.send(l.address(), m, storage.AppendProperty(properties, "TRAN_MSG", "true"), func(answer *wire.SendMessageResponse) {
		h := wire.EndTransactionRequest{TranStateTableOffset: answer.QueueOffset, CommitLogOffset: int64(judge.LogOf(answer))}
		for range l.rnd.Intn(3) {
			l.run.After(l.upTo(1500*time.Millisecond), func() { l.decide(l.address(), m, h) })
		}
	})
}

func (l *PendingLoad) decide(addr string, m *pendingMessage, h wire.EndTransactionRequest) {
	h.ProducerGroup, h.MsgID, h.CommitOrRollback = pendingGroup, m.Key, wire.TransactionCommit
	if m.Withdrawn {
		h.CommitOrRollback = wire.TransactionRollback
	} else if m.Committed == 0 {
		m.Committed = l.now()
	}
	f := wire.NewRequest(wire.ReqEndTransaction, 0, &h, nil)
	if m.queue == 0 { // stock clients ask for no answer
		f.Head.Flag = wire.FlagOneway
	}
	l.post.Post(addr, f, nil)
}

// answerCheck answers most check-backs.
func (l *PendingLoad) answerCheck(addr string, f *wire.Frame) {
	var h wire.CheckTransactionRequest
	if f.Head.Code != wire.ReqCheckTransaction || f.Header(&h) != nil {
		return
	}
	m := l.byKey[h.MsgID]
	if strings.HasPrefix(h.MsgID, probePrefix) {
		m = &pendingMessage{Pending: checker.Pending{Key: h.MsgID, Withdrawn: true}}
	}
	if m == nil || l.rnd.Chance(1, 4) {
		return
	}
	l.run.Mark(CheckedBack)
	l.decide(addr, m, wire.EndTransactionRequest{
		TranStateTableOffset: h.TranStateTableOffset, CommitLogOffset: h.CommitLogOffset, FromTransactionCheck: true,
	})
}

// Marks of pending messages.
const (
	Recalled      = "timer recalled"
	CheckedBack   = "transaction checked back"
	Moved         = "pending message outlived its segment"
	TornRelease   = "torn release restored" // set by the broker
	PendingJudged = "all pending messages accounted for"
)

// pendingLog is what the judge has read in the masters' confirmed logs. It reads along,
// because retention deletes the evidence.
type pendingLog struct {
	master  *broker.Broker
	classic string // see servedLog
	epoch   ha.MasterEpoch
	next    ha.LogOffset // where to read on
	records []pendingRecord
	// lastCopy is the newest message that has entered PendingTopic. Send-backs name it.
	lastCopy ha.LogOffset
	// gap is when a part of the log last expired before it was read. Messages sent until then may have gone unseen.
	gap time.Duration
	// awaited is set once the healed group was quiet but for its pending messages. Only then must all have arrived.
	awaited bool
}

// pendingRecord is a record of one of the load's messages.
type pendingRecord struct {
	message *pendingMessage
	at      ha.LogOffset
	queued  bool // it is the copy in the message's queue, and not the record that holds the message back
	changed bool // that copy has another queue or body than was sent
}

// servedLog is the log of the serving master.
type servedLog struct {
	master         *broker.Broker
	epoch          ha.MasterEpoch
	first, confirm ha.LogOffset
	// agrees says that no master has lacked what an earlier one has confirmed, as in a strict world.
	agrees bool
	// unclean says that an election has let such a master win.
	unclean bool
	// classic names the master of a classic group, whose operator may promote such a slave. Otherwise it is "".
	classic string
}

// follow lets a new master's log replace what was read before. If the logs agree, it waits until that master has
// confirmed as much, because the next one may have expired the rest.
func (g *pendingLog) follow(log servedLog, now time.Duration) {
	if g.next < log.first {
		g.gap = now
	}
	sameLog := log.master == g.master && log.epoch == g.epoch && g.next >= log.first
	if sameLog || log.agrees && log.confirm < g.next {
		return
	}
	promoted := !log.agrees && g.classic != "" && log.classic != g.classic
	if log.first > 0 && log.epoch != g.epoch && (log.unclean || promoted) { // what it has expired may differ from what was read
		g.records, g.gap = nil, now
	}
	g.master, g.classic, g.epoch, g.next = log.master, log.classic, log.epoch, log.first
	g.records = slices.DeleteFunc(g.records, func(x pendingRecord) bool { return x.at >= log.first })
}

// readLog reads what the master has confirmed since the last call.
func (l *PendingLoad) readLog() {
	r, group, name := l.run, setup.GroupName(0), l.run.One("@master/a")
	b := r.BrokerAt(name)
	serving, _ := r.Judge.Serving(name)
	if b == nil || serving == 0 {
		return
	}
	id, status := r.Truth.ID(name), b.Status()
	served := servedLog{
		master: b, epoch: status.Epoch, first: r.Truth.MinOffset(group, id), confirm: status.Confirm,
		agrees: r.Setup.Strict, unclean: r.Judge.Unclean(group),
	}
	if r.Truth.Mode() == broker.ModeClassic {
		served.classic = name
	}
	l.log.follow(served, l.now())
	l.readUpTo(status.Confirm, id)
}

func (l *PendingLoad) readUpTo(confirm ha.LogOffset, holder ha.BrokerID) {
	if l.log.next >= confirm {
		return
	}
	judge.Written(l.run.Truth).Scan(setup.GroupName(0), holder, l.log.next, func(rec *checker.Record) {
		if end := rec.Log + ha.LogOffset(rec.Size); end <= confirm {
			l.log.next = end
			l.see(rec, holder)
		}
	})
}

// expiries has the log read before retention deletes a part of it.
type expiries struct {
	sim.Deaf
	load *PendingLoad
}

// OnIssue reads a slave's log too in a strict world, where all confirmed logs agree.
func (x *expiries) OnIssue(name string, op *storage.Op) {
	l := x.load
	if op.Kind != storage.OpExpire || op.Off <= l.log.next || setup.GroupOf(name) != setup.GroupName(0) {
		return
	}
	l.readLog()
	b := l.run.BrokerAt(name)
	if b != nil && l.run.Setup.Strict {
		l.readUpTo(b.Status().Confirm, l.run.Truth.ID(name))
	}
}

func (l *PendingLoad) see(rec *checker.Record, holder ha.BrokerID) {
	topic := string(rec.Property("REAL_TOPIC"))
	key, retried := strings.CutPrefix(topic, retryPrefix)
	if group, ok := strings.CutPrefix(string(rec.Topic), retryPrefix); ok {
		key, retried = group, true
	} else if !retried {
		key = string(rec.Property("UNIQ_KEY"))
	}
	m := l.byKey[key]
	if m == nil || !l.intact(judge.Written(l.run.Truth).Cached(setup.GroupName(0), holder, rec.Log, rec.Size), rec.Log) {
		return
	}
	x := pendingRecord{message: m, at: rec.Log, queued: string(rec.Topic) == PendingTopic || string(rec.Topic) == retryPrefix+key}
	if x.queued && m.Visible == 0 {
		m.Visible = l.now()
	}
	if x.queued && !retried {
		x.changed, l.log.lastCopy = rec.Queue != m.queue || !bytes.Equal(rec.Body, m.body), rec.Log
	}
	l.log.records = append(l.log.records, x)
}

// intact reports whether a record has not rotted. Brokers serve no other.
func (l *PendingLoad) intact(raw []byte, at ha.LogOffset) bool {
	r, reason := storage.DecodeRecord(raw)
	return reason == "" && r.Verify(at, l.run.Setup.View().ChecksumRule()) == ""
}

// Delivered lists the keys in the order in which they entered their queues.
func (l *PendingLoad) Delivered() (keys []string) {
	for _, x := range l.log.records {
		if x.queued {
			keys = append(keys, x.message.Key)
		}
	}
	return keys
}

// Lateness is the longest time by which a delayed message was overdue.
func (l *PendingLoad) Lateness() (worst time.Duration) {
	for _, m := range l.messages {
		if !m.Half {
			worst = max(worst, m.Visible-m.Sent-m.Delay)
		}
	}
	return worst
}

// Unsettled says what the master of an otherwise quiet group still holds back, or "".
func (l *PendingLoad) Unsettled(master *broker.Broker) string {
	l.log.awaited = true
	return heldBack(master)
}

// Drain waits for the pending messages while the plain load goes on, whose queues could
// otherwise expire entirely. It reports whether the world found nothing.
func (l *PendingLoad) Drain() bool {
	r := l.run
	for patient := r.Patience(); patient() && !r.NeedsOperator(0); {
		if b := r.BrokerAt(r.One("@master/a")); b != nil && heldBack(b) == "" {
			break
		}
		if !r.World.Run(r.World.Now() + int64(time.Second)) {
			return false
		}
	}
	return true
}

func heldBack(master *broker.Broker) (why string) {
	master.Gauges(func(name string, value float64) {
		if (name == "broker_timers_pending" || name == "broker_transactions_open") && int64(value) > 0 {
			why = fmt.Sprintf("%s is %v", name, value)
		}
	})
	return why
}

// Judge checks the pending messages at the end of the run.
func (l *PendingLoad) Judge() []checker.Finding {
	r := l.run
	l.readLog()
	for _, x := range l.log.records {
		switch m := x.message; {
		case x.queued:
			m.Copies, m.Changed = m.Copies+1, m.Changed || x.changed
		case m.Stored && !m.Half && r.Setup.Reserved > 0:
			r.Mark(Moved)
		default:
			m.Stored = true
		}
	}
	complete := l.log.awaited && len(r.World.Findings()) == 0 && !r.NeedsOperator(0)
	if complete && l.log.gap == 0 && l.log.lastCopy > 0 {
		r.Mark(PendingJudged)
	}
	var found []checker.Finding
	clocks := clockErrorsOf(r)
	for _, m := range l.messages {
		p := m.Pending
		p.Accepted = p.Accepted && r.Promises.Stands(m.Key)
		p.Recalled = p.Recalled && r.Promises.Stands(promise.RecallOf(m.Key))
		p.Withdrawn = p.Withdrawn || m.recalls > 0
		p.Delay = l.leastDelay(m, clocks)
		unread := m.Sent <= l.log.gap
		if complete && unread && p.Owed() {
			r.Judge.Ledger.Excused.Use(checker.ExpiredUnread, m.Key)
		}
		skipped := r.Judge.Checks.Skips(checker.PendingAccount, !complete || unread)
		found = append(found, checker.CheckPending([]*checker.Pending{&p}, !skipped)...)
	}
	return found
}

// clockErrors bounds how wrong the injected faults make the brokers' clocks.
type clockErrors struct {
	driftPPM time.Duration
	wall     time.Duration   // between any two wall clocks
	restarts []time.Duration // when a restarted broker began to serve, if it counts its downtime
}

func clockErrorsOf(r *cluster.Cluster) clockErrors {
	now := time.Duration(r.World.Now())
	c := clockErrors{driftPPM: time.Duration(r.Hardware.DriftPPM), wall: 2 * time.Duration(r.Hardware.WallOffsetMillis) * time.Millisecond}
	faults := judge.Faults(r.Truth).Clocks(r.World.Now(), setup.IsBroker)
	slow := c.driftPPM + time.Duration(faults.SlowPPM)
	c.driftPPM += time.Duration(faults.FastPPM)
	c.wall += faults.Wall
	c.wall += now / 1_000_000 * (c.driftPPM + slow)
	if !slices.ContainsFunc(r.Setup.View().Brokers(), func(o *broker.Options) bool { return o.TimerCountDowntime }) {
		return c
	}
	restarted := map[string]bool{}
	for i := range r.Judge.Events {
		switch e := &r.Judge.Events[i]; {
		case e.Kind == event.Started:
			restarted[e.Node] = e.Off > 0
		case e.Kind == event.Serving && restarted[e.Node] && e.Group == setup.GroupName(0):
			c.restarts = append(c.restarts, time.Duration(e.At))
		}
	}
	return c
}

// leastDelay is the true time that a message must have waited. A fast clock shortens it. So does a
// wrong wall clock, each time that a restarted broker becomes master and counts its downtime.
func (l *PendingLoad) leastDelay(m *pendingMessage, c clockErrors) time.Duration {
	least := m.Delay - m.Delay/1_000_000*c.driftPPM
	for _, at := range c.restarts {
		if m.Sent <= at && at <= m.Visible {
			least = max(0, least-c.wall)
		}
	}
	return least
}

func (l *PendingLoad) address() string { return brokerAddress(l.run, l.rnd) }

// Probe demands that a transaction, a timer and its recall succeed. It reports whether the world found nothing.
func (l *PendingLoad) Probe() bool {
	const delaySeconds = 5
	tooShort := l.run.Setup.View().MasterWith("timerMaxDelaySec", func(o *broker.Options) bool { return o.TimerMaxDelaySec < delaySeconds })
	noRecalls := l.noTimers || l.noRecalls || l.run.Setup.LeavesOut("the check that a recall succeeds", tooShort)
	c := &Client{Cluster: l.run, Rnd: l.rnd, post: l.post}
	return c.runProbe("pending", func(p *probe) {
		if !l.noTransactions {
			probeTransaction(p)
		}
		if noRecalls {
			return
		}
		p.create(probeGroup)
		timer := p.send(timerProperty(delaySeconds * time.Second))
		p.succeed(headerRequest(wire.ReqRecallMessage, wire.RecallRequest{Topic: probeTopic, RecallHandle: timer.RecallHandle}))
	})
}
