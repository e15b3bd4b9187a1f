package load

import (
	"time"

	"lockstep/node"
	"lockstep/node/client"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/setup"
)

// commitEvery is how often a consumer commits the offset of a queue.
const commitEvery = 5 * time.Second

// doubtLasts is how long a commit whose end nobody knows may still arrive somewhere
// and set an offset back: no fault holds a stream longer.
const doubtLasts = int64(60 * time.Second)

// committed is what the consumers were told about a queue's offset.
type committed struct {
	Done  int64 // newest answered with success, or what an unclean election left of it; -1 none
	doubt []doubtful
}

// doubtful is a commit that ended without success, or left an unanswered try behind.
type doubtful struct{ offset, at int64 }

// commit begins the commits of a watcher that are due. Each queue has one consumer
// that commits, and one commit under way, so that its offsets only grow.
func (w *watcher) commit(now node.Now, c *client.Client) (work bool) {
	if w.l.Idle || w.l.Stopped || w.l.Silent {
		return false
	}
	for i := range w.tails {
		t := &w.tails[i]
		if !t.owned || t.commit != 0 || t.next <= t.stored || now.Mono < t.commitAt {
			continue
		}
		t.commitAt = now.Mono.Add(commitEvery)
		ticket, err := c.CommitOffset(now, setup.Topic, t.group, t.queue, t.next)
		if err != nil {
			continue
		}
		t.commit, work = ticket, true
	}
	return work
}

// commitDue is when the next commit of a watcher is due.
func (w *watcher) commitDue() node.Time {
	due := node.Never
	if w.l.Idle || w.l.Stopped || w.l.Silent {
		return due
	}
	for i := range w.tails {
		if t := &w.tails[i]; t.owned && t.commit == 0 && t.next > t.stored {
			due = min(due, t.commitAt)
		}
	}
	return due
}

// committedNow takes the end of a commit.
func (w *watcher) committedNow(o *client.Outcome) {
	t := w.tail(func(t *watchedQueue) bool { return t.commit == o.Ticket })
	if t == nil {
		return
	}
	t.commit = 0
	q := w.l.Offsets[t.name]
	if q == nil {
		q = &committed{Done: -1}
		w.l.Offsets[t.name] = q
	}
	if o.Status == client.Done && o.Remark != wire.RemarkHeldBySlave {
		t.stored, q.Done = o.Offset, o.Offset
	}
	if o.Status != client.Done || o.UnknownTries() > 0 {
		q.doubt = append(q.doubt, doubtful{o.Offset, w.l.Clock()})
	}
}

// Least is the smallest offset that the promises of a queue leave to a master.
func (c *committed) Least(now int64) int64 {
	out := c.Done
	for _, d := range c.doubt {
		if now-d.at < doubtLasts {
			out = min(out, d.offset)
		}
	}
	return out
}
