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
	if o.Status == client.Done && o.Remark != wire.RemarkHeldBySlave {
		t.stored, w.l.Offsets[t.name] = o.Offset, &committed{o.Offset}
	}
}

// committed is what the consumers were told about a queue's offset.
type committed struct {
	Done int64 // the newest that was answered with success
}
