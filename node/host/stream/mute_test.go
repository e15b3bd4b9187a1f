package stream

import (
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lockstep/node/wire"
)

func TestAMutedStreamIsNotIdleAndEndsAfterItsFrames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const idle = time.Second
		near, far := net.Pipe()
		g := &gather{ended: make(chan string, 1)}
		var work sync.WaitGroup
		defer work.Wait()
		g.s = New(Options{
			Link: wire.Remoting, Credit: 8, InBytes: 1 << 20, OutBytes: 1 << 20, OutTime: time.Second, Idle: idle, Frame: idle,
			Room: NewRoom(1 << 20), Taken: NewRoom(1 << 20), Counters: &Counters{}, Go: work.Go,
		}, g)
		g.s.Mute(true)
		g.s.Run(near)
		work.Go(func() {
			for i := range int32(3) {
				f := wire.NewRequest(wire.ReqSendMessage, i, nil, []byte("m"))
				data, _ := wire.AppendFrame(nil, &f, wire.JSON)
				if _, err := far.Write(data); err != nil {
					t.Errorf("frame %d: %v", i, err)
				}
			}
			_ = far.Close()
		})
		select {
		case reason := <-g.ended:
			t.Fatalf("the muted stream ended: %s", reason)
		case <-time.After(10 * idle): // of the test's virtual clock
		}
		synctest.Wait()
		if len(g.frames) > 0 {
			t.Errorf("%d frames were delivered while the stream was muted", len(g.frames))
		}
		g.s.Mute(false)
		if reason := <-g.ended; reason != "closed by peer" || len(g.frames) != 3 {
			t.Errorf("the stream ended as %q after %d frames, want the peer's close after 3", reason, len(g.frames))
		}
	})
}
