package harness

import (
	"bytes"
	"strconv"
	"time"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/sim"
	"lockstep/storage"
)

const (
	// PendingTopic receives the delayed and transactional messages, in the first group.
	PendingTopic = "DrillPending"

	pendingOption = "pendingRate"
	pendingNode   = "x2"
	pendingGroup  = "drill-transactions"
	retryPrefix   = "%RETRY%"
	maxSendBacks  = 3 // each makes a topic and a group
	pendingTick   = 100 * time.Millisecond
	pendingBeat   = 2 * time.Second
)

// PendingLoad sends delayed, timer, retried and transactional messages. It never repeats a
// send, so a second copy is the broker's. Faults do not strike its node.
type PendingLoad struct {
	run       *Run
	post      *Postman
	rnd       *prng.Source
	messages  []*pendingMessage
	byKey     map[string]*pendingMessage
	sendBacks int
	log       pendingLog
}

type pendingMessage struct {
	checker.Pending
	body  []byte // nil for a message that was sent back
	queue int32
}

// UsePending adds so many pending messages a second to the load, with short delays.
func (s *Setup) UsePending(rate int) {
	s.PendingRate = rate
	s.Daemons = append(s.Daemons, Option{"transactionTimeOut", "1000"}, Option{"transactionCheckInterval", "1000"}, Option{"transactionCheckMax", "1000"})
}

func (r *Run) addPendingLoad() {
	if r.Setup.PendingRate == 0 {
		return
	}
	l := &PendingLoad{run: r, rnd: prng.New(prng.Hash(r.Seed, prng.HashString(pendingOption))), byKey: map[string]*pendingMessage{}}
	l.post = &Postman{awaits: map[int32]func(*wire.Frame){}, wake: func() { r.World.Wake(pendingNode) }, serve: l.answerCheck}
	r.World.Add(sim.NodeSpec{Name: pendingNode, Steady: true, Boot: func(sim.Life) (node.Machine, sim.Doer, error) { return l.post, nil, nil }})
	r.Pending = l
	l.every(pendingTick, l.readLog)
	l.every(pendingBeat, l.heartbeat)
	l.every(time.Second/time.Duration(r.Setup.PendingRate), l.sendOne)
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

// address is a proxy's, or mostly the master's. Other brokers refuse or forward.
func (l *PendingLoad) address() string {
	s, master := &l.run.Setup, l.run.One("@master/a")
	switch {
	case s.Proxies > 0:
		return Addr(ProxyNode(l.rnd.Intn(s.Proxies)), ProxyPort+1)
	case master == "" || l.rnd.Chance(1, 5):
		return Addr(BrokerNode(0, l.rnd.Intn(s.Replicas)), BrokerPort)
	}
	return Addr(master, BrokerPort)
}

// heartbeat registers the producer, and replaces a connection that does not answer.
func (l *PendingLoad) heartbeat() {
	addr, answered := l.address(), false
	body := wire.MarshalBody(wire.HeartbeatData{ClientID: pendingNode, ProducerDataSet: []wire.ProducerData{{GroupName: pendingGroup}}})
	l.post.Post(addr, wire.NewRequest(wire.ReqHeartbeat, 0, nil, body), func(*wire.Frame) { answered = true })
	l.run.After(pendingBeat*3/2, func() {
		if !answered {
			l.post.hangUp(addr)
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
	m := &pendingMessage{Pending: checker.Pending{Key: "pending-" + strconv.Itoa(n), Sent: l.now(), Delay: delay}, body: bytes.Repeat([]byte{byte(n)}, size)}
	l.messages, l.byKey[m.Key] = append(l.messages, m), m
	return m
}

func (l *PendingLoad) sendOne() {
	if load := l.run.Load; !load.Ready() || l.run.Healed > 0 || load.Idle {
		return
	}
	m := l.add(0, 1+l.rnd.Intn(l.run.Setup.BodyBytes))
	m.queue = int32(l.rnd.Intn(2))
	switch kind := l.rnd.Intn(10); {
	case kind < 4:
		l.transact(m)
	case kind < 8:
		l.sendTimer(m)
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

func (l *PendingLoad) levelDelay(level int64) time.Duration {
	return l.run.Setup.BrokerOptions(0, BrokerNode(0, 0)).MessageDelayLevel.Delay(level)
}

func timerProperty(delay time.Duration) []byte {
	return storage.AppendProperty(nil, "TIMER_DELAY_MS", strconv.FormatInt(delay.Milliseconds(), 10))
}

func (l *PendingLoad) send(addr string, m *pendingMessage, properties []byte, then func(*wire.SendMessageResponse)) {
	h := &wire.SendMessageRequest{ProducerGroup: pendingGroup, Topic: PendingTopic, DefaultTopic: "TBW102", DefaultTopicQueueNums: 2, QueueID: m.queue,
		Properties: string(storage.AppendProperty(properties, "UNIQ_KEY", m.Key))}
	l.ask(addr, wire.NewRequest(wire.ReqSendMessage, 0, h, m.body), func(f *wire.Frame) {
		m.Accepted = true
		if answer, err := answerOf(f); err == nil && then != nil {
			then(&answer)
		}
	})
}

// Burst sends n timer messages with one delay to the master, and returns their keys in order.
func (l *PendingLoad) Burst(n, size int, delay time.Duration) (keys []string) {
	for range n {
		m := l.add(delay, size)
		l.send(Addr(l.run.One("@master/a"), BrokerPort), m, timerProperty(delay), nil)
		keys = append(keys, m.Key)
	}
	return keys
}

// sendTimer sends a timer that may outlast the retention time. Some are recalled, a few too late.
func (l *PendingLoad) sendTimer(m *pendingMessage) {
	m.Delay = l.upTo(5*time.Second + min(2*l.run.Setup.Reserved, 25*time.Second))
	l.send(l.address(), m, timerProperty(m.Delay), func(answer *wire.SendMessageResponse) {
		recall := wire.NewRequest(wire.ReqRecallMessage, 0, &wire.RecallRequest{Topic: PendingTopic, RecallHandle: answer.RecallHandle}, nil)
		for range Pick(l.rnd, 0, 0, 0, 1, 2) {
			l.run.After(l.upTo(m.Delay*5/4), func() {
				m.Withdrawn = true
				l.ask(l.address(), recall, func(*wire.Frame) {
					m.Recalled = true
					l.run.Mark(Recalled)
				})
			})
		}
	})
}

// transact sends a half message, and its decision never, once or twice.
func (l *PendingLoad) transact(m *pendingMessage) {
	m.Half, m.Withdrawn = true, l.rnd.Chance(1, 3)
	var properties []byte
	if l.rnd.Chance(1, 5) {
		m.Delay = l.upTo(2 * time.Second)
		properties = timerProperty(m.Delay)
	}
	l.send(l.address(), m, storage.AppendProperty(properties, "TRAN_MSG", "true"), func(answer *wire.SendMessageResponse) {
		h := wire.EndTransactionRequest{TranStateTableOffset: answer.QueueOffset, CommitLogOffset: int64(logOf(answer))}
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
	f.Head.Flag = wire.FlagOneway
	l.post.Post(addr, f, nil)
}

// answerCheck answers most check-backs.
func (l *PendingLoad) answerCheck(addr string, f *wire.Frame) {
	var h wire.CheckTransactionRequest
	if f.Head.Code != wire.ReqCheckTransaction || f.Header(&h) != nil || l.byKey[h.MsgID] == nil || l.rnd.Chance(1, 4) {
		return
	}
	l.run.Mark(CheckedBack)
	l.decide(addr, l.byKey[h.MsgID], wire.EndTransactionRequest{TranStateTableOffset: h.TranStateTableOffset, CommitLogOffset: h.CommitLogOffset, FromTransactionCheck: true})
}
