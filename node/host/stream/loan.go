package stream

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// Collector is a Sink that a Poller can serve.
type Collector interface {
	// Collect is Deliver on the poller's goroutine, so it must not wait. The frames need no
	// attention before the poller's round ends.
	Collect(batch []Received)
}

// loan is a reader's stay with its poller. The poller does all that needs no wait. It returns the
// reader to the stream's goroutine for the rest: back-pressure, large frames and errors.
type loan struct {
	poller *Poller // nil: the stream's goroutine does all reads
	socket syscall.RawConn
	sink   Collector
	recall *time.Timer // the reader's next check
	back   chan error  // the poller returns the reader, with the error of its read

	mu     sync.Mutex // held while the poller uses the reader
	active bool       // the reader is the poller's; written under mu
	key    pollKey
}

func (l *loan) open(s *Stream) {
	conn, plain := s.conn.(*net.TCPConn)
	sink, collects := s.sink.(Collector)
	if !plain || !collects || s.o.Poller == nil {
		return
	}
	if socket, err := conn.SyscallConn(); err == nil {
		l.poller, l.socket, l.sink, l.back, l.recall = s.o.Poller, socket, sink, make(chan error, 1), time.NewTimer(time.Hour)
	}
}

func (l *loan) possible() bool { return l.poller != nil }

func (l *loan) close() {
	if l.possible() {
		l.recall.Stop()
		l.poller = nil
	}
}

// recallAfter sets when the stream's goroutine takes the reader back for a check; 0 is never.
func (l *loan) recallAfter(wait time.Duration) {
	switch {
	case !l.possible():
	case wait > 0:
		l.recall.Reset(wait)
	default:
		l.recall.Stop()
	}
}

// end takes the reader from the poller. The caller holds mu.
func (l *loan) end() {
	if l.active {
		l.active = false
		l.poller.remove(l.key, l.socket)
	}
}

// lend leaves the reader with the poller until there is work for the stream's goroutine.
func (r *reader) lend() (err error) {
	l := &r.loan
	l.mu.Lock()
	l.key, err = l.poller.add(r, l.socket)
	l.active = err == nil
	l.mu.Unlock()
	if err != nil {
		l.close() // a read will tell if the connection has failed
		return nil
	}
	select {
	case err := <-l.back:
		return err
	case <-r.done:
		err = errClosed
	case <-l.recall.C:
	}
	l.mu.Lock()
	l.end()
	l.mu.Unlock()
	select {
	case failed := <-l.back: // it was returned at the same moment
		err = errors.Join(err, failed)
	default:
	}
	if err != nil {
		return err
	}
	return r.checkNow()
}

// poll reads once, on the poller's goroutine. The socket was reported ready.
func (r *reader) poll() {
	l := &r.loan
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.active {
		return
	}
	err := r.readReady()
	if err != nil || r.advance() != nil {
		l.end()
		l.back <- err
	}
}

func (r *reader) readReady() error {
	var k int
	var err error
	if closed := r.loan.socket.Control(func(fd uintptr) { k, err = readSocket(fd, r.buf[len(r.buf):cap(r.buf)]) }); closed != nil {
		return closed
	}
	switch {
	case errors.Is(err, syscall.EAGAIN), errors.Is(err, syscall.EINTR):
	case err != nil:
		return &net.OpError{Op: "read", Net: "tcp", Source: r.conn.LocalAddr(), Addr: r.conn.RemoteAddr(), Err: os.NewSyscallError("read", err)}
	case k == 0:
		return io.EOF
	default:
		r.arrived(k)
	}
	return nil
}
