package storage

import (
	"fmt"

	"lockstep/internal/ha"
	"lockstep/storage/internal/checkpoint"
	"lockstep/storage/internal/consumequeue"
	"lockstep/storage/internal/storefs"
)

// segmentEnd is the offset behind the segment that holds off.
func (o Options) segmentEnd(off ha.LogOffset) int64 {
	return int64(off)/o.Segment*o.Segment + o.Segment
}

// storedBehind is the store time of the first readable record behind a hole's segment, or 0.
func (r *recovery) storedBehind(h *Hole) (millis int64, err error) {
	err = r.reader.WalkAround(r.o.segmentEnd(h.Damage.Log), int64(h.End), func(f *Found, _ int64) bool {
		if f.Kind == FoundRecord {
			millis = f.Record.StoreMillis
		}
		return millis == 0
	}, func(int64, int64, error) {})
	return millis, err
}

// expireHole removes the segments up to and including a hole's (R9). The queues go too, because
// they may lack units of those segments: the next recovery builds them as a new replica does.
// A crash in between leaves the hole, or a log that is dispatched again from its beginning.
func (s *Store) expireHole(h *Hole) error {
	through := s.o.segmentEnd(h.Damage.Log)
	mark, state, err := checkpoint.ReadFloor(s.fsys)
	if err != nil {
		return err
	}
	if state == checkpoint.FloorGood {
		mark.Begin, mark.Dispatched, mark.Anchor = storefs.LogOff(through), 0, 0
		if err := checkpoint.ReplaceFloor(s.fsys, mark); err != nil {
			return err
		}
	}
	if err := storefs.RemoveDurably(s.fsys, consumequeue.NameQueues); err != nil {
		return err
	}
	if err := s.queues.DropAll(); err != nil {
		return err
	}
	_, err = s.log.Expire(through)
	return err
}

// dropOldest removes the empty file of an Oldest hole, and asks for no older segment. Without a floor,
// it was the list of queues that said where the log began.
func (s *Store) dropOldest(h *Hole) error {
	if !h.Oldest {
		return fmt.Errorf("%w: the log needs %s", ErrInvalid, h.Damage.File)
	}
	through := s.o.segmentEnd(h.Damage.Log)
	mark, state, err := checkpoint.ReadFloor(s.fsys)
	if err != nil {
		return err
	}
	mark.Begin = storefs.LogOff(through)
	if state == checkpoint.FloorGood {
		err = checkpoint.ReplaceFloor(s.fsys, mark)
	} else {
		err = storefs.RemoveDurably(s.fsys, consumequeue.NameQueues)
	}
	if err == nil {
		_, err = s.log.Expire(through)
	}
	return err
}

// leaveGap removes the empty file of an Oldest hole, and lets the recoveries of this start do without it.
func (s *Store) leaveGap(h *Hole) error {
	if !h.Oldest {
		return fmt.Errorf("%w: the log needs %s", ErrInvalid, h.Damage.File)
	}
	s.settled.gapLeft = true
	_, err := s.log.Expire(s.o.segmentEnd(h.Damage.Log))
	return err
}

// dropGap performs an OpDropGap.
func (s *Store) dropGap() error {
	if err := s.writable(); err != nil {
		return err
	}
	lo, _, _ := s.log.Bounds()
	return s.beginBy(storefs.LogOff(lo))
}
