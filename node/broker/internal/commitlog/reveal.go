package commitlog

import (
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/storage"
)

// After a start or a truncation, only the queue files know where the unconfirmed records of a queue lie. The confirm
// offset usually passes them all at once. It can also stay among them for long, as at a master with too few slaves.
// The disk then tells how far each hidden queue is confirmed.

// reveal is a pass over the hidden queues. It has one read under way at most.
type reveal struct {
	upTo ha.LogOffset // the confirm offset for which it is made
	left int          // the queues that it has yet to read
	busy bool
}

// revealHidden goes on with the pass, or begins one if the confirm offset has moved.
func (cl *Log) revealHidden() {
	t, r := &cl.queues, &cl.queues.reveal
	if r.busy || !cl.Steady() {
		return
	}
	if r.left == 0 && cl.confirm > r.upTo {
		r.upTo, r.left = cl.confirm, len(t.hidden)
	}
	if r.left == 0 {
		return
	}
	r.left--
	r.busy = true
	q := t.hidden[r.left]
	cl.Read(storage.Op{Kind: storage.OpSeek, Off: r.upTo, Pull: storage.PullArgs{Topic: q.topic, Queue: q.id}}, func(_ node.Now, res storage.Result) {
		if res.Op.Gen != cl.marks.gen { // a truncation has made a new table
			return
		}
		r.busy = false
		// After a failed read, the queue waits for the next move of the confirm offset.
		if end := min(res.Offset, q.next); res.Err == nil && end > q.seen {
			q.seen = end
			t.grew(q)
		}
		cl.env.Changed()
	})
}
