package mtls

import (
	"bufio"
	"cmp"
	"crypto/tls"
	"errors"
	"net"
	"sync"

	"lockstep/node/wire"
)

const (
	recordBytes = 16 << 10  // the most that one TLS record carries
	batchBytes  = 272 << 10 // records that go into one system call
)

var batches = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, batchBytes) }}

// socket is the connection below TLS, or an accepted plaintext connection.
type socket struct {
	net.Conn
	peeked []byte

	mu    sync.Mutex    // crypto/tls also writes from Read
	batch *bufio.Writer // set during a write of several records
}

// Read returns the peeked byte first.
func (s *socket) Read(b []byte) (int, error) {
	if len(s.peeked) == 0 {
		return s.Conn.Read(b)
	}
	n := copy(b, s.peeked)
	s.peeked = s.peeked[n:]
	return n, nil
}

// Write adds to the batch, if there is one.
func (s *socket) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.batch != nil {
		return s.batch.Write(b)
	}
	return s.Conn.Write(b)
}

// setBatch flushes the current batch and starts the next, which may be nil.
func (s *socket) setBatch(next *bufio.Writer) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.batch != nil {
		err = s.batch.Flush()
	}
	s.batch = next
	return err
}

// CloseWrite ends the sending half.
func (s *socket) CloseWrite() error {
	if half, ok := s.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}

// conn is a TLS connection whose handshake has succeeded.
type conn struct {
	*tls.Conn
	socket *socket
	trust  wire.Trust
}

// TrustOf returns what the peer of an accepted connection has proved.
func TrustOf(c net.Conn) wire.Trust {
	if c, ok := c.(*conn); ok {
		return c.trust
	}
	return wire.TrustNone
}

// Encrypted reports whether a connection uses TLS.
func Encrypted(c net.Conn) bool {
	_, ok := c.(*conn)
	return ok
}

// Read returns data or an error, like a socket. crypto/tls repeats the error at the next call.
func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		return n, nil
	}
	return 0, err
}

// Write batches records: crypto/tls makes a system call for each.
func (c *conn) Write(b []byte) (int, error) {
	if len(b) <= recordBytes {
		return c.Conn.Write(b)
	}
	batch := batches.Get().(*bufio.Writer)
	defer batches.Put(batch)
	batch.Reset(c.socket.Conn)
	before := c.socket.setBatch(batch)
	n, err := c.Conn.Write(b)
	return n, cmp.Or(before, err, c.socket.setBatch(nil))
}

// Close sends no closing alert, which could block a node's loop for seconds. Frames carry
// their length, so a truncation still shows.
func (c *conn) Close() error { return c.socket.Close() }
