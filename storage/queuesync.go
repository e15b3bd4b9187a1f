package storage

import (
	"fmt"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/vfs"
)

// queueSyncBatch bounds the files and directories that one checkpoint syncs. All of many
// thousands at once would keep the device from the log for seconds.
const queueSyncBatch = 256

// queueSync is a sync of all consume queues, spread over several checkpoints. Nothing relies
// on it until it is complete.
type queueSync struct {
	list   consumequeue.List // what will be durable
	anchor ha.LogOffset
	wall   int64
	left   []*consumequeue.Queue
}

// listQueues returns the queues' ends below a log offset. It comes before their sync, which
// may not cover what another lane adds meanwhile.
func (s *Store) listQueues(dispatched ha.LogOffset) (list consumequeue.List, err error) {
	lo, _, _ := s.log.Bounds()
	list = consumequeue.List{Dispatched: dispatched, LogMin: storefs.LogOff(lo)}
	list.Queues, err = s.queues.Bounds(dispatched)
	for i, b := range list.Queues {
		end := s.puller.VerifiedEnd(b, int64(dispatched))
		list.Queues[i].Visible, list.Queues[i].Max = end, end
	}
	return list, err
}

func (s *Store) saveQueueList(list consumequeue.List, wall int64) error {
	if err := vfs.WriteAtomic(s.fsys, consumequeue.NameQueues, list.Encode()); err != nil {
		return fmt.Errorf("write %s: %w", consumequeue.NameQueues, storefs.MapDisk(err))
	}
	s.logics = wall
	return nil
}

// syncQueues syncs every queue now. The caller holds meta, or is recovery.
func (s *Store) syncQueues(dispatched ha.LogOffset, wall int64) error {
	s.syncing = nil
	list, err := s.listQueues(dispatched)
	if err == nil {
		err = s.queues.Sync()
	}
	if err != nil {
		return err
	}
	return s.saveQueueList(list, wall)
}

// advanceQueueSync syncs the next batch of queues, if a sync is due or under way. After the
// last batch it raises m and reports done. The caller holds meta.
func (s *Store) advanceQueueSync(m *checkpoint.Floor, dispatched ha.LogOffset, wall int64) (done bool, err error) {
	if s.syncing == nil {
		if int64(dispatched-m.Dispatched) < s.o.QueueSync {
			return false, nil
		}
		list, err := s.listQueues(dispatched)
		if err != nil {
			return false, err
		}
		s.syncing = &queueSync{list: list, anchor: s.anchor(dispatched), wall: wall, left: s.queues.Snapshot()}
	}
	work := s.syncing
	if work.left, err = s.queues.SyncSome(work.left, queueSyncBatch); err != nil || len(work.left) > 0 {
		return false, err
	}
	s.syncing, m.Dispatched, m.Anchor = nil, work.list.Dispatched, work.anchor
	return true, s.saveQueueList(work.list, work.wall)
}
