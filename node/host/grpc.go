package host

import (
	"bytes"
	"net"
	"runtime"
	"sync"
	"time"

	"lockstep/node"
	"lockstep/node/host/grpcport"
	"lockstep/node/host/mtls"
	"lockstep/node/host/stream"
	"lockstep/node/wire"
)

// transport carries a session's frames: a stream.Stream, or a grpcport.Conn.
type transport interface {
	Run(net.Conn) bool
	Took(size int32)
	WriteNow(frames *[]wire.Frame, scratch *[]byte)
	Send(frames *[]wire.Frame)
	Waiting() int
	Written() int64
	Finish()
	Close(error)
	Abort()
	Done() <-chan struct{}
	Reason() string
}

// startCalls lets the remoting ports serve gRPC too, if the machine does.
func (n *Node) startCalls() {
	if _, ok := n.o.Machine.(node.CallServer); ok {
		n.calls = grpcport.New(grpcport.Options{Credit: n.o.Credit, Idle: n.o.Idle, Frame: n.o.FrameTime, Counters: &n.counters.streams, Go: n.spawn})
	}
}

// gatherCalls lets the goroutines of other calls deliver their frames before the loop begins a batch.
// Each call wakes the loop by itself, and Go runs a woken goroutine next. Without this pause a batch
// would have one call, and so would each write to a broker.
func (n *Node) gatherCalls() {
	if n.calls != nil {
		runtime.Gosched()
	}
}

// mayBePreface reports whether the bytes agree with the start of HTTP/2's preface. A permissive
// TLS listener hands over the first byte alone, and any network may split the preface.
func mayBePreface(first []byte) bool {
	start := []byte("PRI ")
	return bytes.HasPrefix(start, first[:min(len(first), len(start))])
}

// upgrade takes over a connection whose first bytes are a gRPC client's. It reports whether it did.
// With a certificate, the listener has already dealt with TLS.
func (s *session) upgrade(first []byte) bool {
	n := s.n
	selfSigned := first[0] == wire.TLSHandshake && n.o.TLS == nil && !n.o.NoSelfSigned
	if !selfSigned && !mayBePreface(first) {
		return false
	}
	conn := mtls.Unread(stream.Unscheduled(s.socket), bytes.Clone(first))
	err := conn.SetDeadline(time.Time{})
	if err == nil && selfSigned {
		conn, err = mtls.AcceptSelfSigned(conn) // as a silent session, which others can displace
	}
	if err != nil {
		s.Close(err)
		return false
	}
	s.upgraded = conn
	return true
}

// serveCalls begins the session that follows an upgraded one.
func (n *Node) serveCalls(conn net.Conn, peer node.Peer) {
	s := &session{n: n, peer: peer, calls: true}
	s.transport = n.calls.NewConn(callSink{s, new(sync.Mutex)})
	if !n.register(s) {
		_ = conn.Close() // refused: nothing was sent on it
		return
	}
	s.run(s.limit(conn))
}

// callSink takes frames from the goroutines of a connection's calls.
type callSink struct {
	*session
	heavyTurn *sync.Mutex
}

// Deliver prepares a frame and gives it to the loop.
func (s callSink) Deliver(f *wire.Frame, size int32) {
	defer s.n.contain("a gRPC call")
	if s.limited == nil {
		s.firstFrame()
	}
	var price int64
	if m, ok := s.n.o.Machine.(node.Pricer); ok {
		price = m.Price(f, s.peer)
	}
	if !s.reserve(price) {
		s.Took(size)
		return
	}
	s.n.o.Machine.(node.CallServer).PrepareCall(f)
	s.n.box.put(fact{kind: factReceive, session: s.session, frame: f, size: size, price: int32(price)})
}

// reserve waits for the price of a call's frame. A connection has one place in the queue for heavy
// prices, like a remoting one, so its many calls hold up another connection by one turn each time.
func (s callSink) reserve(price int64) bool {
	if price > stream.HeavyPrice {
		s.heavyTurn.Lock()
		defer s.heavyTurn.Unlock()
	}
	return s.n.prices.Take(price, s.Done())
}
