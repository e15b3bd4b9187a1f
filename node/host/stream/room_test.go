package stream

import (
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"lockstep/node/wire"
)

// crowded is streams that share little room.
type crowded struct {
	t       *testing.T
	room    *Room
	work    sync.WaitGroup
	sinks   []*gather
	highest atomic.Int64
	out     chan struct{}
}

// newCrowd shares total bytes among the streams.
func newCrowd(t *testing.T, total int64) *crowded {
	c := &crowded{t: t, room: NewRoom(total), out: make(chan struct{})}
	c.room.hurry, c.room.every = 100*time.Millisecond, 20*time.Millisecond
	c.work.Go(func() { // looks at how much is taken
		for {
			select {
			case <-c.out:
				return
			case <-time.After(100 * time.Microsecond):
				c.highest.Store(max(c.highest.Load(), c.room.Used()))
			}
		}
	})
	t.Cleanup(func() {
		close(c.out)
		for _, g := range c.sinks {
			g.s.Close(nil)
		}
		c.work.Wait()
		if used := c.room.Used(); used != 0 {
			t.Errorf("%d bytes are still taken", used)
		}
		if len(c.room.holders) != 0 || c.room.over != nil || len(c.room.queue) != 0 {
			t.Errorf("somebody is still there: %+v", c.room)
		}
	})
	return c
}

// open adds a stream; what is written to the connection arrives on it.
func (c *crowded) open() (*gather, net.Conn) {
	near, far := net.Pipe()
	g := &gather{ended: make(chan string, 1)}
	g.s = New(Options{Link: wire.Raft, Credit: 8, InBytes: 64 << 20, OutBytes: 1 << 20, Room: c.room, Taken: NewRoom(1 << 30), Frame: time.Minute, Counters: &Counters{}, Go: c.work.Go}, g)
	g.s.Run(near)
	c.sinks = append(c.sinks, g)
	c.t.Cleanup(func() { far.Close() })
	return g, far
}

// raftFrame is a frame of so many bytes.
func raftFrame(t *testing.T, size int) []byte {
	f := wire.Frame{Link: wire.Raft, Body: []byte(strings.Repeat("x", size))}
	b, err := wire.AppendFrame(nil, &f, wire.JSON)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestLargeFramesShareRoom: peers that all send frames of which one alone fills the
// room wait for each other and all get through.
func TestLargeFramesShareRoom(t *testing.T) {
	const total, size, peers = 1 << 20, 1 << 20, 12
	c := newCrowd(t, total)
	frame := raftFrame(t, size)
	var sent sync.WaitGroup
	var all []*gather
	for range peers {
		g, far := c.open()
		all = append(all, g)
		sent.Go(func() {
			for at := 0; at < len(frame); at += 10_000 {
				if _, err := far.Write(frame[at:min(at+10_000, len(frame))]); err != nil {
					t.Error(err)
				}
			}
			far.Close()
		})
	}
	sent.Wait()
	for i, g := range all {
		if reason := <-g.ended; reason != "closed by peer" || len(g.frames) != 1 {
			t.Errorf("peer %d: %d frames, ended: %s", i, len(g.frames), reason)
		}
	}
	if c.highest.Load() > total+size {
		t.Errorf("%d bytes were taken, at most %d and one frame may be", c.highest.Load(), total)
	}
}

// TestHalfFramesGiveWay: peers that began large frames and stopped neither take more
// than the room, nor keep it from one that goes on; small frames do not notice.
func TestHalfFramesGiveWay(t *testing.T) {
	const total, announced = 2 << 20, 4 << 20
	c := newCrowd(t, total)
	frame := raftFrame(t, announced)
	var half []*gather
	for range 16 {
		g, far := c.open()
		half = append(half, g)
		go far.Write(frame[:announced/2])
	}
	look, limit := time.NewTicker(time.Millisecond), time.After(10*time.Second)
	defer look.Stop()
	for c.room.queued.Load() == 0 {
		select {
		case <-look.C:
		case <-limit:
			t.Fatal("nobody waits")
		}
	}
	small, far := c.open()
	for range 10 {
		if _, err := far.Write(raftFrame(t, 1000)); err != nil {
			t.Fatal(err)
		}
	}
	far.Close()
	if reason := <-small.ended; reason != "closed by peer" || len(small.frames) != 10 {
		t.Errorf("small frames: %d of 10, ended: %s", len(small.frames), reason)
	}
	good, far := c.open()
	if _, err := far.Write(frame); err != nil {
		t.Fatal(err)
	}
	far.Close()
	if reason := <-good.ended; reason != "closed by peer" || len(good.frames) != 1 {
		t.Errorf("a whole frame: %d, ended: %s", len(good.frames), reason)
	}
	gone := 0
	for _, g := range half {
		select {
		case reason := <-g.ended:
			gone++
			if !strings.Contains(reason, "others wait for the room") {
				t.Errorf("ended: %s", reason)
			}
		default:
		}
	}
	if gone == 0 {
		t.Error("nobody gave way")
	}
	if c.highest.Load() > total+announced {
		t.Errorf("%d bytes were taken, at most %d and one frame may be", c.highest.Load(), total)
	}
}

// TestSlowFrameKeepsItsRoom: a frame that gets on is not ended for the sake of others,
// nor one that waits itself, nor after a standstill.
func TestSlowFrameKeepsItsRoom(t *testing.T) {
	m := NewRoom(1000)
	now := time.Unix(1000, 0)
	r := &reader{Stream: New(Options{Counters: &Counters{}}, nil)}
	m.hold(r, true)
	look := func(times int, every time.Duration, bytes int64) {
		for range times {
			now = now.Add(every)
			r.held.rest.Add(bytes)
			m.look(now)
		}
	}
	look(20, lookEvery, minFrameRate)
	r.held.waits.Store(true)
	look(20, lookEvery, 0)
	r.held.waits.Store(false)
	look(20, time.Hour, 0)
	look(4, lookEvery, 0)
	look(1, lookEvery, 8*minFrameRate)
	look(20, lookEvery, minFrameRate)
	select {
	case <-r.Done():
		t.Fatalf("ended: %s", r.Reason())
	case <-time.After(20 * time.Millisecond):
	}
	look(7, lookEvery, 1)
	if !strings.Contains(r.Reason(), "others wait for the room") {
		t.Errorf("ended: %s", r.Reason())
	}
}

// TestOverdraftEndsWithItsFrame: a reader that went over a full room keeps none of it.
func TestOverdraftEndsWithItsFrame(t *testing.T) {
	const total = 1 << 20
	room := NewRoom(total)
	room.used.Store(2 * total)
	r := &reader{Stream: &Stream{o: Options{Room: room}}}
	r.held.bytes, r.held.frame = total, true
	if r.ordinary(maxReadBytes) || !r.ordinary(minReadBytes) || room.Used() != total {
		t.Errorf("%d bytes are taken of %d", room.Used(), total)
	}
}
