package stream

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// hurryTime is how long a large frame may come slower than minFrameRate while others
	// wait for room.
	hurryTime = 5 * time.Second
	// lookEvery is the time between two looks of whoever waits at those who hold.
	lookEvery = time.Second
)

// Room is memory for what comes in, which the streams of a node share: each of them is
// bounded, and many of them together would not be. Who finds no room waits, in turn,
// without reading, which its peer feels through TCP.
type Room struct {
	total        int64
	hurry, every time.Duration // hurryTime and lookEvery, less in tests

	used   atomic.Int64
	queued atomic.Int32 // length of queue

	mu      sync.Mutex
	queue   []*roomWait
	holders map[*reader]pace // with a frame larger than a buffer
	looked  time.Time
	// over goes on although there is no room: were all of them to wait for more, none
	// would ever end its frame.
	over *reader
}

// pace is how much of a frame had come at the last look that found it fast enough.
type pace struct {
	rest int
	at   time.Time // unset before the first look
}

// roomWait is one who waits.
type roomWait struct {
	by *reader // nil: what it waits for never waits for more
	n  int64
	ok chan struct{} // closed when it has it
}

// NewRoom returns room for total bytes.
func NewRoom(total int64) *Room {
	return &Room{total: total, hurry: hurryTime, every: lookEvery, holders: map[*reader]pace{}}
}

// Used is how many bytes are taken.
func (m *Room) Used() int64 { return m.used.Load() }

// try takes n bytes if with them at most limit are taken.
func (m *Room) try(n, limit int64) bool {
	for {
		used := m.used.Load()
		if used+n > limit && (used > 0 || limit < m.total) {
			return false
		}
		if m.used.CompareAndSwap(used, used+n) {
			return true
		}
	}
}

// takeNow takes n bytes if that needs no wait.
func (m *Room) takeNow(n int64) bool { return m.queued.Load() == 0 && m.try(n, m.total) }

// take waits for n bytes; false when the stream ended first.
func (m *Room) take(by *reader, n int64, done <-chan struct{}) bool {
	if m.takeNow(n) {
		return true
	}
	w := &roomWait{by: by, n: n, ok: make(chan struct{})}
	m.mu.Lock()
	if by != nil && m.over == by { // not behind those who wait for its end
		m.used.Add(n)
		m.mu.Unlock()
		return true
	}
	m.queue = append(m.queue, w)
	m.queued.Add(1)
	m.serve()
	m.mu.Unlock()
	look := time.NewTicker(m.every)
	defer look.Stop()
	for {
		select {
		case <-w.ok:
			return true
		case <-done:
			m.leave(w)
			return false
		case now := <-look.C:
			m.look(now)
		}
	}
}

// give returns n bytes.
func (m *Room) give(n int64) {
	m.used.Add(-n)
	if m.queued.Load() > 0 {
		m.mu.Lock()
		m.serve()
		m.mu.Unlock()
	}
}

// serve lets in those who wait, in turn. The caller holds mu.
func (m *Room) serve() {
	for len(m.queue) > 0 {
		w := m.queue[0]
		if !m.try(w.n, m.total) {
			if w.by == nil || m.over != nil {
				return
			}
			m.over = w.by
			m.used.Add(w.n)
		}
		m.queue[0] = nil
		m.queue = m.queue[1:]
		m.queued.Add(-1)
		close(w.ok)
	}
}

// leave gives a turn up.
func (m *Room) leave(w *roomWait) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i, x := range m.queue {
		if x == w {
			m.queue = append(m.queue[:i], m.queue[i+1:]...)
			m.queued.Add(-1)
			m.serve()
			return
		}
	}
	m.used.Add(-w.n) // it came at the same moment
	m.done(w.by)
	m.serve()
}

// hold notes that a frame of r is larger than a buffer, or is over.
func (m *Room) hold(r *reader, holds bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, known := m.holders[r]; holds && !known {
		m.holders[r] = pace{}
	}
	if !holds {
		m.done(r)
		m.serve()
	}
}

// done forgets a holder. The caller holds mu.
func (m *Room) done(r *reader) {
	delete(m.holders, r)
	if m.over == r {
		m.over = nil
	}
}

// look ends the streams whose frame has not got on for hurryTime, while others wait for
// what it holds. Time in which nobody looked does not count: nobody waited, or this
// process stood still.
func (m *Room) look(now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	since := now.Sub(m.looked)
	if since < m.every/2 {
		return // somebody else has just looked
	}
	m.looked = now
	for r, p := range m.holders {
		rest := int(r.held.rest.Load())
		slow := now.Sub(p.at)
		if p.at.IsZero() || since > 2*m.every || r.held.waits.Load() || rest < p.rest || int64(rest-p.rest) >= slow.Milliseconds()*minFrameRate/1000 {
			m.holders[r] = pace{rest, now}
			continue
		}
		if slow >= m.hurry {
			go r.Close(fmt.Errorf("a frame of which %d bytes have come does not get on for %v, and others wait for the room: all frames under way may have %d bytes",
				rest, slow.Round(time.Millisecond), m.total))
		}
	}
}

// holding is what a reader has of the room.
type holding struct {
	bytes int64 // of its buffer, beyond minReadBytes; the reader's
	frame bool  // its frame is larger than a buffer; the reader's

	// For whoever looks.
	rest  atomic.Int64 // bytes of the frame that have come
	waits atomic.Bool  // for room
}

// ordinary makes the holding that of a buffer of up to maxReadBytes, which is for speed;
// false when there is no room. Half of it is for frames that need it.
func (r *reader) ordinary(size int) bool {
	h, want := &r.held, int64(max(0, size-minReadBytes))
	if h.frame && want > 0 && r.o.Room.Used()-h.bytes+want > r.o.Room.total/2 {
		return false // a frame may have overdrawn the room; its buffer must not keep that
	}
	if more := want - h.bytes; more > 0 && !r.o.Room.try(more, r.o.Room.total/2) {
		return false
	} else if more < 0 {
		r.o.Room.give(-more)
	}
	h.bytes = want
	r.framed(false)
	return true
}

// forFrame makes the holding that of a buffer that the frame under way needs, waiting
// if it must; false when the stream ended first.
func (r *reader) forFrame(size int) bool {
	h, want := &r.held, int64(max(0, size-minReadBytes))
	if want == 0 || r.rest == 0 {
		return r.ordinary(size)
	}
	r.framed(true)
	more := want - h.bytes
	if more <= 0 {
		r.o.Room.give(-more)
	} else {
		before := time.Now()
		h.waits.Store(true)
		ok := r.o.Room.take(r, more, r.Done())
		h.waits.Store(false)
		if !ok {
			return false
		}
		r.begun = r.begun.Add(time.Since(before)) // that is not on its account
	}
	h.bytes = want
	return true
}

// framed notes whether the holding is for the frame under way.
func (r *reader) framed(frame bool) {
	h := &r.held
	if frame == h.frame {
		return
	}
	h.frame = frame
	h.rest.Store(int64(r.rest))
	r.o.Room.hold(r, frame)
}

// release gives everything back at the end.
func (r *reader) release() {
	r.o.Room.give(r.held.bytes)
	r.held.bytes = 0
	r.framed(false)
}
