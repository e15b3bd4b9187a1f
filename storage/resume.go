package storage

import (
	"errors"

	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/verdict"
	"lockstep/storage/vfs"
)

// findQueues resumes the queues from their list, which opens none of them. Where the list may
// not describe this log, it loads their files instead, and settleQueues opens each.
func (r *recovery) findQueues(p *consumequeue.Puller) error {
	state := verdict.QueueState{Listed: r.listed, Loaded: r.loaded, DiskFull: lacks(r.fsys, ReserveBytes(r.o.Segment))}
	if !verdict.Queues(&r.found.Facts, r.scan, state) {
		return r.loadQueues()
	}
	r.resumed = p.Resume(r.list, max(int64(r.floor.Confirm), r.log.MinOffset()))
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
