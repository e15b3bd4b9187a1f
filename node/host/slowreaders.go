package host

import (
	"fmt"
	"time"

	"lockstep/node/host/stream"
	"lockstep/node/wire"
)

// A client that does not read is closed for what it fails to do itself, never for the load of others.
// Time is counted in looks, so a process that stood still blames nobody.
const (
	looksPerOutTime = 10
	// leastProgress is what a reader takes to count as reading, bytes.
	leastProgress = 256 << 10
	// notableBytes is the least that must wait for a connection to be closed.
	notableBytes = 256 << 10
	// relayShare is the part of OutTotal from which large answers of a relay's upstream are not read.
	relayShare = 4
	// smallFrame is what a relay's upstream may always deliver, bytes.
	smallFrame = 16 << 10
)

// progress is what the looks know of a session.
type progress struct {
	mark    int64 // bytes written when it last counted as reading
	stalled int   // looks since
}

// watchReaders closes the connections that take too little of what waits for them.
func (n *Node) watchReaders() {
	ticker := time.NewTicker(max(n.o.OutTime/looksPerOutTime, time.Millisecond))
	defer ticker.Stop()
	var seen map[*session]progress
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-ticker.C:
		}
		seen = n.lookAtReaders(seen)
	}
}

// lookAtReaders makes one look.
func (n *Node) lookAtReaders(before map[*session]progress) map[*session]progress {
	if n.counters.streams.Waiting.Load() < notableBytes {
		return nil
	}
	seen, closed := map[*session]progress{}, 0
	for _, s := range n.liveSessions() {
		waiting := s.Waiting()
		if s.peer.Link != wire.Remoting || waiting < notableBytes {
			continue
		}
		written := s.Written()
		p, known := before[s]
		p.stalled++
		if !known || written-p.mark >= leastProgress {
			p = progress{mark: written}
		}
		if p.stalled < n.allowedLooks(waiting) {
			seen[s] = p
			continue
		}
		why := fmt.Errorf("%w: %d bytes wait for it, and it took %d in %v", stream.ErrSlow, waiting, written-p.mark, n.o.OutTime/looksPerOutTime*time.Duration(p.stalled))
		s.Close(why)
		closed++
		if closed == 1 { // one line a look
			n.o.Log.Warn("closed a connection that does not read its answers", "node", n.o.Name, "peer", s.peer.Addr, "reason", why)
		}
	}
	return seen
}

// allowedLooks is for how long a peer may take nothing. It has longest while it is in nobody's way.
func (n *Node) allowedLooks(waiting int) int {
	switch {
	case waiting > n.o.OutBytes && n.pausesRelay(int64(waiting)):
		return looksPerOutTime / 2
	case waiting > n.o.OutBytes:
		return looksPerOutTime
	case n.counters.streams.Waiting.Load() > int64(n.o.OutBytes):
		return 3 * looksPerOutTime
	}
	return 12 * looksPerOutTime
}

func (n *Node) liveSessions() []*session {
	n.mu.Lock()
	defer n.mu.Unlock()
	live := make([]*session, 0, len(n.live))
	for s := range n.live {
		live = append(live, s)
	}
	return live
}

// pausesRelay reports whether a relay's upstream must wait with a frame until clients have read more.
// The broker then feels the same pressure, and builds no further answers.
func (n *Node) pausesRelay(size int64) bool {
	return size > smallFrame && n.counters.streams.Waiting.Load()+n.taken.Used() > int64(n.o.OutTotal/relayShare)
}
