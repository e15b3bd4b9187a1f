package stream

import (
	"bytes"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"lockstep/node/wire"
)

func TestWriteNowKeepsOrderWhenTheSocketFills(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	check(err)
	near, err := net.Dial("tcp", ln.Addr().String())
	check(err)
	far, err := ln.Accept()
	check(err)
	check(ln.Close())
	check(near.(*net.TCPConn).SetWriteBuffer(128 << 10))
	var work sync.WaitGroup
	s := New(Options{Link: wire.Raft, OutBytes: 64 << 20, OutTime: time.Minute, Room: NewRoom(1 << 20), Taken: NewRoom(1 << 20),
		Counters: &Counters{}, Go: work.Go}, &gather{ended: make(chan string, 1)})
	s.Run(near)
	var want, scratch []byte
	const count = 100
	queued := 0
	for i := range count {
		frames := []wire.Frame{{Link: wire.Raft, Body: bytes.Repeat([]byte{byte(i)}, 100_003)}}
		want, err = wire.AppendFrame(want, &frames[0], wire.JSON)
		check(err)
		s.WriteNow(&frames, &scratch)
		queued += len(frames)
		s.Send(&frames)
	}
	got := make([]byte, len(want))
	check(far.SetReadDeadline(time.Now().Add(time.Minute)))
	_, err = io.ReadFull(far, got)
	check(err)
	check(far.Close())
	work.Wait()
	if !bytes.Equal(got, want) || queued == 0 || queued == count {
		t.Errorf("equal: %v; %d of %d frames were queued, want some", bytes.Equal(got, want), queued, count)
	}
}
