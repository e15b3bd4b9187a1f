package stream

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

func unscheduledPair(t *testing.T) (a, b net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	a, dialErr := net.Dial("tcp", l.Addr().String())
	b, acceptErr := l.Accept()
	if err := errors.Join(dialErr, acceptErr, l.Close()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = a.Close(), b.Close() }) // a test may have closed them
	return Unscheduled(a), Unscheduled(b)
}

func TestUnscheduledCarriesMoreThanTheKernelHolds(t *testing.T) {
	a, b := unscheduledPair(t)
	if err := lowest(a).(*net.TCPConn).SetWriteBuffer(64 << 10); err != nil {
		t.Fatal(err)
	}
	want := make([]byte, 2<<20)
	_, _ = rand.Read(want) // it never fails
	written := make(chan error)
	go func() {
		_, err := a.Write(want)
		written <- errors.Join(err, a.Close())
	}()
	got, err := io.ReadAll(b)
	if err := errors.Join(err, <-written); err != nil || !bytes.Equal(got, want) {
		t.Errorf("read %d of %d bytes: %v", len(got), len(want), err)
	}
}

func TestUnscheduledEndsAtADeadlineAndAtClose(t *testing.T) {
	a, b := unscheduledPair(t)
	if err := a.SetReadDeadline(time.Now()); err != nil {
		t.Fatal(err)
	}
	if _, err := a.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a read after the deadline: %v", err)
	}
	go func() { _ = b.Close() }() // the read shows that it has worked
	if _, err := b.Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
		t.Errorf("a read that Close interrupts: %v", err)
	}
}
