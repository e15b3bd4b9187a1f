package harness

import (
	"math"
	"time"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker"
	"lockstep/node/client"
	"lockstep/node/wire"
)

// Watchers commit how far they have read, as stock consumers do. A commit that was
// answered is a promise (M5): no failover takes it back. And whatever happens, no
// master knows an offset behind the end of its queue.

// commitEvery is how often a consumer commits the offset of a queue.
const commitEvery = 5 * time.Second

// doubtLasts is how long a commit whose end nobody knows may still arrive somewhere
// and set an offset back: no fault holds a stream longer.
const doubtLasts = int64(60 * time.Second)

// committed is what the consumers were told about a queue's offset.
type committed struct {
	done  int64 // newest answered with success, or what an unclean election left of it; -1 none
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
		ticket, err := c.CommitOffset(now, Topic, t.group, t.queue, t.next)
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
		q = &committed{done: -1}
		w.l.Offsets[t.name] = q
	}
	if o.Status == client.Done && o.Remark != wire.RemarkHeldBySlave {
		t.stored, q.done = o.Offset, o.Offset
	}
	if o.Status != client.Done || o.UnknownTries() > 0 {
		q.doubt = append(q.doubt, doubtful{o.Offset, w.l.Clock()})
	}
}

// least is the smallest offset that the promises of a queue leave to a master.
func (c *committed) least(now int64) int64 {
	out := c.done
	for _, d := range c.doubt {
		if now-d.at < doubtLasts {
			out = min(out, d.offset)
		}
	}
	return out
}

// watchOffsets looks at every new master as it begins to serve.
func (r *Run) watchOffsets() {
	r.Each(event.Serving, func(e event.Event) bool { return IsBroker(e.Node) }, func(e event.Event) { r.checkOffsets(GroupOf(e.Node), e.Node, e.Epoch) })
}

// promisesOffsets says that the group's policy lets no election take back what was
// answered: every member of the set has it, and it is in no unclean epoch.
func (r *Run) promisesOffsets(group string) bool {
	if r.Setup.Mode == broker.ModeClassic && r.Setup.Lossy() {
		return false // a master that lost its page cache is master again
	}
	return (r.Setup.All || r.Setup.Mode == broker.ModeDLedger) && !r.Drill.Beyond && r.Judge.Marks[BudgetExceeded] == 0 && !r.Truth.Refresh(group).Unclean
}

// checkOffsets compares the offsets a master knows with what consumers were told.
func (r *Run) checkOffsets(group, name string, epoch ha.MasterEpoch) {
	b := r.BrokerAt(name)
	if b == nil {
		return
	}
	for q := range int32(r.Setup.Queues) {
		offset, end, ok := b.ConsumerOffset(watchGroup, Topic, q)
		if !ok {
			offset = -1
		}
		if offset > end {
			r.Fail("offsets", "beyond-end", "%s, master of epoch %d, knows offset %d of queue %d, which ends at %d", name, epoch, offset, q, end)
		}
		told := r.Load.Offsets[r.Load.queueName(group, Topic, q)]
		if rec := r.Truth.Refresh(group); told != nil && rec.Unclean && rec.Epoch == epoch {
			told.done = min(told.done, offset) // this election lost the rest; later masters owe what it kept
		}
		if told == nil || told.done < 0 || !r.promisesOffsets(group) || epoch < r.Judge.led[group] {
			continue // one that takes up its epoch late does not know what a later master was told
		}
		least := told.least(r.World.Now())
		if offset < least {
			r.Fail("offsets", "offset-lost", "%s, master of epoch %d, knows offset %d of queue %d; a commit of %d was answered", name, epoch, offset, q, least)
		}
		if epoch > 1 && least > 0 && epoch != math.MaxInt32 {
			r.Mark("committed offset kept across a failover")
		}
	}
}
