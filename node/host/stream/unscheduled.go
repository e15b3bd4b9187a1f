package stream

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
)

// Unscheduled returns a connection that makes its system calls as a stream does, without telling
// Go's scheduler (see socket_raw.go). It is for a library that reads and writes by itself. A connection that is not
// plain TCP is returned as it is.
func Unscheduled(conn net.Conn) net.Conn {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return conn
	}
	c := &unscheduled{Conn: tcp, raw: raw}
	c.in.try = func(fd uintptr) bool { return c.in.call(readSocket, fd) }
	c.out.try = func(fd uintptr) bool { return c.out.call(writeSocket, fd) }
	return c
}

type unscheduled struct {
	net.Conn
	raw     syscall.RawConn
	in, out attempt
}

// attempt holds the arguments and results of a system call, so that no call allocates a closure.
type attempt struct {
	mu  sync.Mutex // held for a whole Read or Write
	try func(fd uintptr) (done bool)
	b   []byte
	n   int
	err error
}

func (a *attempt) call(transfer func(uintptr, []byte) (int, error), fd uintptr) (done bool) {
	a.n, a.err = transfer(fd, a.b)
	for errors.Is(a.err, syscall.EINTR) {
		a.n, a.err = transfer(fd, a.b)
	}
	return !errors.Is(a.err, syscall.EAGAIN)
}

// run waits until some bytes are transferred.
func (a *attempt) run(name string, wait func(func(uintptr) bool) error, b []byte) (int, error) {
	a.b = b
	err := wait(a.try)
	a.b = nil
	if err == nil && a.err != nil {
		err = os.NewSyscallError(name, a.err)
	}
	if err != nil {
		return 0, err
	}
	return a.n, nil
}

// Read implements net.Conn.
func (c *unscheduled) Read(b []byte) (int, error) {
	c.in.mu.Lock()
	defer c.in.mu.Unlock()
	n, err := c.in.run("read", c.raw.Read, b)
	if n == 0 && err == nil && len(b) > 0 {
		return 0, io.EOF
	}
	return n, err
}

// Write implements net.Conn.
func (c *unscheduled) Write(b []byte) (written int, err error) {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	for n := 0; written < len(b) && err == nil; written += n {
		n, err = c.out.run("write", c.raw.Write, b[written:])
	}
	return written, err
}

// NetConn is the connection below.
func (c *unscheduled) NetConn() net.Conn { return c.Conn }
