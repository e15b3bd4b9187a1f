package sendqueue

import (
	"cmp"
	"container/heap"
	"slices"

	"lockstep/node"
	"lockstep/node/broker/internal/overload"
	"lockstep/node/wire"
)

// QueuedSendOverhead is what a queued send is charged beside its records and their copies, in bytes.
const QueuedSendOverhead = 1 << 10

// queuedSend is a send that waits for a slow disk, or for room in the window. Nothing of it is stored yet.
type queuedSend struct {
	*Ticket
	frame   wire.Frame
	number  uint64 // in order of arrival
	queued  node.Time
	waitsAs Kind // an early answer makes it OneWay, and a broker that stops takes every send for Awaited
}

// line holds the queued sends of one connection, in order. It outlives the connection.
type line struct {
	session node.SessionID
	sends   []queuedSend
	size    overload.Bytes
	charged int64
	unheard int            // of its sends, those that may be so
	awaited int            // likewise
	served  overload.Bytes // counted from the queue's clock at the line's creation
	slowed  bool
	closed  bool // its connection is
	index   int  // in the heap
}

// lines is the send queue. No line is empty.
type lines struct {
	bySession   map[node.SessionID]*line // looked up, never ranged over
	heap        []*line
	fair        bool           // the line that was served least goes first, and not the oldest send
	clock       overload.Bytes // served, of the line that had the last turn
	closedClock overload.Bytes // where the next turn of a closed line begins
	arrivals    uint64
	charged     int64
	awaited     overload.Bytes // of the sends that may be so
	refusable   int64          // what the Awaited sends are charged
	count       int
	unheard     int // sends that may be so
	oneWay      int
}

// charge is what a send counts against maxSendQueueBytes.
func (t *Ticket) charge() int64 { return int64(t.Size+t.Copies) + QueuedSendOverhead }

// hasListener reports that a client waits for the line's next turn, or surely for a later one.
func (l *line) hasListener() bool {
	return l.unheard < len(l.sends) || len(l.sends) > 0 && l.sends[0].waitsAs.mayBeAwaited()
}

// Len implements heap.Interface.
func (ls *lines) Len() int { return len(ls.heap) }

// Less implements heap.Interface.
func (ls *lines) Less(i, j int) bool { return ls.order(ls.heap[i], ls.heap[j]) < 0 }

// order compares the turns of two lines.
func (ls *lines) order(a, b *line) int {
	if ls.fair && a.served != b.served {
		return cmp.Compare(a.served, b.served)
	}
	return cmp.Compare(a.sends[0].number, b.sends[0].number)
}

// Swap implements heap.Interface.
func (ls *lines) Swap(i, j int) {
	ls.heap[i], ls.heap[j] = ls.heap[j], ls.heap[i]
	ls.heap[i].index, ls.heap[j].index = i, j
}

// Push implements heap.Interface.
func (ls *lines) Push(x any) {
	l := x.(*line)
	l.index = len(ls.heap)
	ls.heap = append(ls.heap, l)
	ls.bySession[l.session] = l
}

// Pop implements heap.Interface.
func (ls *lines) Pop() any {
	last := len(ls.heap) - 1
	l := ls.heap[last]
	ls.heap = slices.Delete(ls.heap, last, last+1)
	delete(ls.bySession, l.session)
	return l
}

// next is the line whose turn it is.
func (ls *lines) next() *line { return ls.heap[0] }

// all returns a copy, so that the caller may remove sends.
func (ls *lines) all() []*line { return slices.Clone(ls.heap) }

// inTurn returns the lines that pass a test, in the order of their turns.
func (ls *lines) inTurn(passes func(*line) bool) (found []*line) {
	for _, l := range ls.heap {
		if passes(l) {
			found = append(found, l)
		}
	}
	slices.SortFunc(found, ls.order)
	return found
}

// takeTurns sets the order. Turns begin level, whatever a line has had before.
func (ls *lines) takeTurns(fair bool) {
	if ls.fair == fair {
		return
	}
	ls.fair = fair
	ls.closedClock = ls.clock
	for _, l := range ls.heap {
		l.served = ls.clock
		ls.shareTurn(l)
	}
	heap.Init(ls)
}

// close notes the end of a line's connection.
func (ls *lines) close(l *line) {
	l.closed = true
	ls.shareTurn(l)
	ls.reorder(l)
}

// shareTurn lets all closed lines together take the turns of one. Otherwise many short one-way jobs would lock others out.
func (ls *lines) shareTurn(l *line) {
	if l.closed && len(l.sends) > 0 {
		l.served = max(ls.closedClock, ls.clock)
		ls.closedClock = l.served + l.sends[0].Size
	}
}

func (ls *lines) add(s node.SessionID, x queuedSend) *line {
	ls.arrivals++
	x.number = ls.arrivals
	l := ls.bySession[s]
	if l == nil {
		l = &line{session: s, sends: []queuedSend{x}, served: ls.clock}
		heap.Push(ls, l)
	} else {
		l.sends = append(l.sends, x)
	}
	ls.note(l, &x, 1)
	return l
}

// take removes a line's first send for its turn.
func (ls *lines) take(l *line) queuedSend {
	x := l.sends[0]
	l.sends[0] = queuedSend{}
	l.sends = l.sends[1:]
	ls.clock = l.served
	l.served += x.Size
	ls.shareTurn(l)
	ls.note(l, &x, -1)
	ls.reorder(l)
	return x
}

// drop removes the sends for which ended returns true. It asks in their order, beginning at an index.
func (ls *lines) drop(l *line, from int, ended func(*queuedSend) bool) {
	kept := from
	for i := from; i < len(l.sends); i++ {
		if x := &l.sends[i]; ended(x) {
			ls.note(l, x, -1)
		} else {
			l.sends[kept] = *x
			kept++
		}
	}
	l.sends = slices.Delete(l.sends, kept, len(l.sends))
	ls.reorder(l)
}

// note counts a send in or out.
func (ls *lines) note(l *line, x *queuedSend, sign int) {
	l.size += overload.Bytes(sign) * x.Size
	l.charged += int64(sign) * x.charge()
	ls.charged += int64(sign) * x.charge()
	ls.count += sign
	if x.waitsAs.mayBeUnheard() {
		l.unheard += sign
		ls.unheard += sign
	} else {
		ls.refusable += int64(sign) * x.charge()
	}
	if x.waitsAs.mayBeAwaited() {
		l.awaited += sign
		ls.awaited += overload.Bytes(sign) * x.Size
	} else {
		ls.oneWay += sign
	}
}

func (ls *lines) reorder(l *line) {
	if len(l.sends) == 0 {
		heap.Remove(ls, l.index)
	} else {
		heap.Fix(ls, l.index)
	}
}
