package budget

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/fifo"
)

const (
	// memoryRetry is how often waiting answers look whether sockets have taken enough.
	memoryRetry = 5 * time.Millisecond
	// A connection with maxOwnJobs waiting gets new requests refused. So does one with fewJobs, once
	// all together have maxJobs.
	maxOwnJobs = 1 << 15
	maxJobs    = 1 << 17
	fewJobs    = 16
	// The same for the bytes that waiting requests keep; see overfull.
	maxOwnKept = 32 << 20
	maxKept    = 128 << 20
	someKept   = maxKept / 100
	littleKept = 16 << 10
	// sliceWork is the work of one job of Each.
	sliceWork = 1 << 20
)

// Busy is the remark for a request that Full refuses.
const Busy = "[OVERLOAD]system busy, start flow control for a while: too many requests of this connection wait for their answers; read those first. Long filters count more, and most while those of other clients fill the broker"

// queues are the jobs that wait.
type queues struct {
	lanes   map[laneKey]*lane
	ready   fifo.Queue[*lane]
	parked  []*lane // their first job waits for memory
	retryAt node.Time
	crowded int // lanes that wait for memory which other connections have
	running *lane
	jobs    int
	delayed int64
}

// laneKey keeps a connection's jobs that need no memory from waiting behind those that do. Such a job
// may serve other connections too.
type laneKey struct {
	session     node.SessionID
	needsMemory bool
}

type lane struct {
	key     laneKey
	jobs    fifo.Queue[job]
	crowded bool
	yielded bool // its first job has let the crowded lanes go first
}

type job struct {
	bytes int
	run   func()
}

// Later runs a job at its connection's turn, in a step that has work left and when an answer of so many
// bytes fits. The job spends what it uses. It also runs if the connection has ended.
func (b *Budget) Later(s node.SessionID, bytes int, run func()) {
	key := laneKey{s, bytes > 0}
	l := b.lanes[key]
	if l == nil {
		if b.lanes == nil {
			b.lanes = map[laneKey]*lane{}
		}
		l = &lane{key: key}
		b.lanes[key] = l
		b.ready.Push(l)
	}
	l.jobs.Push(job{bytes, run})
	b.jobs++
	b.delayed++
}

// Do runs a job now if it may, and else later.
func (b *Budget) Do(s node.SessionID, bytes int, run func()) {
	if b.Open() && b.Fits(s, bytes) {
		run()
		return
	}
	b.Later(s, bytes, run)
}

// OwnJobs is the session of the jobs that no connection has asked for.
const OwnJobs node.SessionID = 0

// Each calls visit with 0 to n-1 and then done, spread over as many steps as the work that visit returns needs.
// The first sliceWork is done at once, so that a small table needs no further step.
func (b *Budget) Each(n int, visit func(i int) (work int), done func()) {
	next := 0
	var slice func()
	slice = func() {
		work, waited := 0, next > 0
		for ; next < n && (work < sliceWork || b.out == nil); next++ {
			work += visit(next)
		}
		if waited {
			b.Spend(work)
		}
		if next < n {
			b.Later(OwnJobs, 0, slice)
		} else {
			done()
		}
	}
	slice()
}

// Full reports whether a connection may add no request to those that wait.
func (b *Budget) Full(s node.SessionID) bool {
	if b.kept.total >= maxOwnKept && overfull(b.kept.of[s], b.kept.total) {
		return true
	}
	if b.jobs < maxOwnJobs {
		return false
	}
	own := 0
	for _, needsMemory := range [...]bool{false, true} {
		if l := b.lanes[laneKey{s, needsMemory}]; l != nil {
			own += l.jobs.Len()
		}
	}
	// A connection with few jobs goes on when others have filled the total.
	addsToOverload := own >= fewJobs && b.jobs >= maxJobs
	return own >= maxOwnJobs || addsToOverload
}

// overfull reports a connection that may keep no more. When a few connections have filled the total,
// ordinary ones go on, up to twice the total.
func overfull(own, all int64) bool {
	return own >= maxOwnKept || (own >= someKept && all >= maxKept) || (own >= littleKept && all >= 2*maxKept)
}

// Settle runs one job of each connection in turn, until the step's work is spent.
func (b *Budget) Settle(now node.Time) {
	if len(b.parked) > 0 && now >= b.retryAt {
		b.unpark()
	}
	for b.ready.Len() > 0 && b.Left() {
		l := b.ready.Pop()
		v := b.verdict(l.key.session, l.jobs.Front().bytes)
		if overtakes := v == fits && b.crowded > 0 && !l.crowded; overtakes && !l.yielded {
			l.yielded = true
			b.unpark()
			b.ready.Push(l)
			continue
		}
		b.setCrowded(l, v == allFull)
		if v == allFull || v == ownShareFull {
			b.park(l, now)
			continue
		}
		b.runFirst(l)
	}
	b.ready.Shrink()
}

func (b *Budget) setCrowded(l *lane, crowded bool) {
	if l.crowded {
		b.crowded--
	}
	if crowded {
		b.crowded++
	}
	l.crowded = crowded
}

func (b *Budget) park(l *lane, now node.Time) {
	if len(b.parked) == 0 {
		b.retryAt = now.Add(memoryRetry)
	}
	b.parked = append(b.parked, l)
}

func (b *Budget) unpark() {
	for _, l := range b.parked {
		b.ready.Push(l)
	}
	clear(b.parked)
	b.parked = b.parked[:0]
}

func (b *Budget) runFirst(l *lane) {
	b.jobs--
	b.running, l.yielded = l, false
	l.jobs.Pop().run()
	b.running = nil
	if l.jobs.Len() > 0 {
		b.ready.Push(l)
	} else {
		delete(b.lanes, l.key)
	}
}

// Deadline is the next step if jobs wait for work, or else the next look at the memory.
func (b *Budget) Deadline(now node.Time) node.Time {
	switch {
	case b.ready.Len() > 0:
		return now + 1
	case len(b.parked) > 0:
		return b.retryAt
	}
	return node.Never
}

// Waiting counts the jobs that wait.
func (b *Budget) Waiting() int { return b.jobs }

// Delayed counts the jobs that have had to wait since the start.
func (b *Budget) Delayed() int64 { return b.delayed }
