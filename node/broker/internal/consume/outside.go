package consume

import (
	"time"

	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
)

// A slave answers a pull outside its queue with code 20, which sends the consumer to the master. Without a master
// the consumer asks again at once, so the slave holds such a repeat (Q3). The first try is not held: a master may
// send a slow consumer here after every batch.
const (
	outsideHold   = 500 * time.Millisecond // a full hold would delay the return to a master
	outsideMemory = 5 * time.Second
	// maxOutsidePulls bounds the remembered pulls. Any further one counts as a repeat.
	maxOutsidePulls = 1 << 16
)

type outsidePull struct {
	session node.SessionID
	queue   commitlog.QueueKey
	offset  int64
}

// outsidePulls are the recent long polls outside this slave's queues.
type outsidePulls struct {
	seen  map[outsidePull]bool
	until node.Time // all are forgotten then
}

// repeats notes a pull, and reports whether its connection has just asked for the same offset.
func (o *outsidePulls) repeats(now node.Time, q *pullQuery) bool {
	if now >= o.until {
		*o = outsidePulls{seen: map[outsidePull]bool{}, until: now.Add(outsideMemory)}
	}
	pull := outsidePull{q.session, q.key, q.offset}
	if o.seen[pull] || len(o.seen) >= maxOutsidePulls {
		return true
	}
	o.seen[pull] = true
	return false
}
