package host

import (
	"container/heap"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

const (
	// stepTime is how long one step feeds the machine with clients' frames. The rest waits for the next.
	stepTime = 10 * time.Millisecond
	// byteTime is charged for each byte of a frame, because its work may come later, in Settle.
	byteTime = 2 * time.Nanosecond
	// priceShare is the part of a frame's price that is charged likewise. A price is the worst case.
	priceShare = 4
)

// turns are the connections whose facts a step had no time for. The one that has had the least of the
// loop's time goes next, so a client with cheap requests does not wait behind those with costly ones.
type turns struct {
	waiting []*session    // a heap
	clock   time.Duration // the service of the connection that was served last
}

// backlog is a session's place in the turns.
type backlog struct {
	deferred []fact
	service  time.Duration // the loop's time that it has had, counted from the clock at which it last began to wait
}

// Len implements heap.Interface.
func (t *turns) Len() int { return len(t.waiting) }

// Less implements heap.Interface.
func (t *turns) Less(i, j int) bool { return t.waiting[i].service < t.waiting[j].service }

// Swap implements heap.Interface.
func (t *turns) Swap(i, j int) { t.waiting[i], t.waiting[j] = t.waiting[j], t.waiting[i] }

// Push implements heap.Interface.
func (t *turns) Push(s any) { t.waiting = append(t.waiting, s.(*session)) }

// Pop implements heap.Interface.
func (t *turns) Pop() any {
	last := len(t.waiting) - 1
	s := t.waiting[last]
	t.waiting[last], t.waiting = nil, t.waiting[:last]
	return s
}

func (t *turns) add(f *fact) {
	s := f.session
	if len(s.deferred) == 0 {
		s.service = max(s.service, t.clock)
		heap.Push(t, s)
	}
	s.deferred = append(s.deferred, *f)
}

// mayWait reports a fact of a client. Heartbeats, replication, Raft and the disk never wait.
func (f *fact) mayWait() bool {
	s := f.session
	switch {
	case s == nil || f.kind == factUp || !s.ofClient():
		return false
	case len(s.deferred) > 0: // a connection keeps its order
		return true
	}
	return f.kind == factDown || f.frame.Head.Code != wire.ReqBrokerHeartbeat
}

// ofClient reports a connection that carries clients' requests or their answers.
func (s *session) ofClient() bool { return s.peer.Link == wire.Remoting && (!s.dialled() || s.relayed) }

// settleTime estimates the work that a fact leaves for Settle.
func (f *fact) settleTime() time.Duration {
	estimate := time.Duration(f.size)*byteTime + time.Duration(f.price)*byteTime/priceShare
	if f.kind != factReceive {
		return estimate
	}
	if more, ok := f.frame.Prepared.(node.Deferred); ok {
		estimate += more.SettleTime()
	}
	return estimate
}

// feed tells the machine the facts of one step.
func (n *Node) feed(now node.Now, facts []fact, began time.Time) {
	t := &n.turns
	var spent, inSettle time.Duration
	tell := func(f *fact) (cost time.Duration) {
		inSettle += f.settleTime()
		n.tell(now, f)
		before := spent
		spent = time.Since(began) + inSettle
		return spent - before
	}
	for i := range facts {
		switch f := &facts[i]; {
		case !f.mayWait():
			n.tell(now, f)
		case t.Len() == 0 && spent < stepTime:
			tell(f)
		default:
			t.add(f)
		}
	}
	for t.Len() > 0 && spent < stepTime {
		s := t.waiting[0]
		t.clock = s.service
		s.service += tell(&s.deferred[0])
		s.deferred[0] = fact{}
		s.deferred = s.deferred[1:]
		if len(s.deferred) > 0 {
			heap.Fix(t, 0)
		} else {
			s.deferred = nil
			heap.Pop(t)
		}
	}
}

// outbox implements node.Outbox, on the loop.
type outbox struct{ n *Node }

// Unsent implements node.Outbox.
func (o outbox) Unsent(id node.SessionID) int64 {
	if s := o.n.sessions[id]; s != nil {
		return int64(s.Waiting())
	}
	return 0
}

// UnsentTotal implements node.Outbox.
func (o outbox) UnsentTotal() int64 { return o.n.counters.streams.Waiting.Load() }
