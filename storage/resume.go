package storage

import (
	"errors"

	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// findQueues resumes the queues from their list, which opens none of them. Where the list may
// not describe this log, it loads their files instead, and settleQueues opens each.
func (r *recovery) findQueues(p *consumequeue.Puller) error {
	confirm := max(int64(r.floor.Confirm), r.log.MinOffset())
	if r.loaded || !r.listFits(confirm) {
		return r.loadQueues()
	}
	r.resumed = p.Resume(r.list, confirm)
	// If these are wrong, all may be: one pass over the log is then cheaper than one for each queue.
	for _, topic := range []string{BarrierTopic, MetaTopic, RaftTopic} {
		if q := r.queues.Lookup(topic, MetaQueue); r.resumed && q != nil {
			r.resumed = p.EndsAsListed(q)
		}
	}
	if r.resumed {
		return nil
	}
	return r.loadQueues()
}

// listFits reports whether the list and the log behind it give the bounds of every queue.
func (r *recovery) listFits(confirm int64) bool {
	lo, listed := r.log.MinOffset(), int64(r.list.Dispatched)
	ours := r.listed && !r.ids.Foreign() && !r.shared() && r.found.Floor.Good() && r.tail.Damage == nil
	return ours && int64(r.list.LogMin) == lo && lo <= listed && listed <= r.tail.End && listed-confirm <= r.o.QueueSync &&
		!lacks(r.fsys, ReserveBytes(r.o.Segment)) // held entries must find room before retention can make any
}

// loadQueues lists the files of every queue, once.
func (r *recovery) loadQueues() error {
	if r.loaded {
		return nil
	}
	r.loaded, r.resumed = true, false
	r.queues.Forget()
	return r.queues.Load()
}

// raiseList notes in the list where the queues begin after retention, or the next start would
// have to search each of them. The caller holds meta.
func (s *Store) raiseList(logMin int64) error {
	if s.syncing != nil {
		s.syncing.list.Raise(s.queues, storefs.LogOff(logMin))
	}
	list, found, err := consumequeue.ReadList(s.fsys)
	if !found || !list.Raise(s.queues, storefs.LogOff(logMin)) {
		return err
	}
	if err = vfs.WriteAtomic(s.fsys, consumequeue.NameQueues, list.Encode()); errors.Is(err, vfs.ErrNoSpace) {
		return nil // the old list is still true
	}
	return s.failing(err)
}
