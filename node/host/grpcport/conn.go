package grpcport

import (
	"errors"
	"net"
	"sync"
	"time"

	"lockstep/node/host/stream"
	"lockstep/node/wire"
)

// Sink gets what arrives on a connection.
type Sink interface {
	// Deliver is called from the goroutines of all calls. Took gives the size back.
	Deliver(f *wire.Frame, size int32)
	Ended(reason string, rejected bool)
}

// Conn is one client connection. Its methods are those of a stream.Stream.
type Conn struct {
	server *Server
	sink   Sink
	credit chan struct{} // a token for each frame that the machine has yet to take
	large  chan struct{} // the same for large messages

	mu        sync.Mutex
	socket    net.Conn
	calls     map[int32]*call
	lastID    int32
	waiting   int // bytes of answers, less those that the socket has taken
	written   int64
	finishing bool
	reason    string
	done      chan struct{}
}

// NewConn returns a connection that waits for Run.
func (s *Server) NewConn(sink Sink) *Conn {
	return &Conn{server: s, sink: sink, credit: make(chan struct{}, s.o.Credit), large: make(chan struct{}, largePerConn),
		calls: map[int32]*call{}, done: make(chan struct{})}
}

// Run serves a socket whose next bytes are HTTP/2's preface. It reports false, and closes the
// socket, if the connection or the server has ended.
func (c *Conn) Run(conn net.Conn) bool {
	c.mu.Lock()
	c.socket = conn
	over := c.finishing
	c.mu.Unlock()
	if !over {
		select {
		case c.server.queue.conns <- &socket{conn, c}:
			c.server.o.Go(func() { c.sink.Ended(c.Reason(), false) })
			return true
		case <-c.server.queue.closed:
		}
	}
	c.Close(errClosed)
	_ = conn.Close() // nothing was sent on it
	return false
}

// Took gives back the credit of a delivered frame.
func (c *Conn) Took(size int32) {
	<-c.credit
	if size > smallBytes {
		c.releaseLarge(int(size))
	}
}

func (c *Conn) releaseLarge(size int) {
	<-c.large
	c.server.large.Give(int64(size))
}

// Send hands answers to their calls and empties the slice.
func (c *Conn) Send(frames *[]wire.Frame) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range *frames {
		f := &(*frames)[i]
		if to := c.calls[f.Head.Opaque]; to != nil {
			to.answers = append(to.answers, answer{wire.CallStatus(f.Head.Code), f.Head.Remark, f.Body})
			c.waits(len(f.Body))
			to.signal()
		}
	}
	clear(*frames)
	*frames = (*frames)[:0]
}

// WriteNow does nothing: gRPC has its own writer.
func (*Conn) WriteNow(*[]wire.Frame, *[]byte) {}

// waits changes the count of waiting bytes. The caller holds mu.
func (c *Conn) waits(bytes int) {
	if c.reason == "" {
		bytes = max(bytes, -c.waiting) // the socket also takes headers, which were not counted
		c.waiting += bytes
		c.server.o.Counters.Waiting.Add(int64(bytes))
	}
}

// Waiting is how many bytes wait to be written.
func (c *Conn) Waiting() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.waiting
}

// Written is about how many bytes the peer has taken.
func (c *Conn) Written() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.written - stream.InKernel(c.socket)
}

var errClosed = errors.New(stream.Closed)

// Finish ends the calls once their answers have left, and the connection after stream.FlushTime.
func (c *Conn) Finish() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.finishing = true
	for _, open := range c.calls {
		open.signal()
	}
	time.AfterFunc(stream.FlushTime, func() { c.Close(errClosed) })
}

// Close ends the connection at once. The first reason is kept.
func (c *Conn) Close(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.reason != "" {
		return
	}
	c.waits(-c.waiting)
	c.reason, c.finishing = err.Error(), true
	c.server.o.Counters.Closed(err)
	close(c.done)
	if c.socket != nil {
		_ = c.socket.Close() // the reason is known
	}
}

// Abort is Close for a killed node.
func (c *Conn) Abort() { c.Close(errors.New("killed")) }

// Done is closed when the connection has ended.
func (c *Conn) Done() <-chan struct{} { return c.done }

// Reason waits for the end and says why it came.
func (c *Conn) Reason() string {
	<-c.done
	return c.reason
}

// socket is what gRPC sees of a Conn.
type socket struct {
	net.Conn
	owner *Conn
}

// remote lets a call find its Conn through gRPC's peer address.
type remote struct {
	net.Addr
	conn *Conn
}

// RemoteAddr is a remote.
func (s *socket) RemoteAddr() net.Addr { return remote{s.Conn.RemoteAddr(), s.owner} }

// Read counts bytes.
func (s *socket) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	s.owner.server.o.Counters.BytesIn.Add(int64(n))
	return n, err
}

// Write counts bytes.
func (s *socket) Write(b []byte) (int, error) {
	n, err := s.Conn.Write(b)
	c := s.owner
	c.server.o.Counters.BytesOut.Add(int64(n))
	c.server.o.Counters.Writes.Add(1)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waits(-n)
	c.written += int64(n)
	return n, err
}

// Close is gRPC's end of the connection.
func (s *socket) Close() error {
	s.owner.Close(errors.New("the gRPC connection has ended"))
	return nil
}
