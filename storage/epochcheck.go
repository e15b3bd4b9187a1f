package storage

import (
	"errors"
	"fmt"
	"slices"

	"lockstep/internal/ha"
	"lockstep/storage/internal/commitlog"
	"lockstep/storage/internal/salvage"
	"lockstep/storage/internal/storefs"
	"lockstep/storage/internal/sysrecord"
	"lockstep/storage/internal/verdict"
)

// The epoch file and the log can be of different moments, as when the log's disk alone is rolled back.
// The file would then put a later master's name on records that this store has cut long ago, and every
// comparison with a peer would take them for that master's. So the file counts only as far as the log's
// own barriers bear it out (P9).

// noOffset stands for a contradiction that was not found.
const noOffset = int64(ha.MaxLogOffset)

// checkEpochs returns a stale hole if the log is older than the epoch file. A store
// whose last listed epoch begins with its barrier, and whose log reaches the floor, costs one read.
func (r *recovery) checkEpochs(proven bool) (*Hole, error) {
	r.epochs = verdict.ListedEpochs(&r.found.Facts)
	cannotRepair := !r.o.Repair || r.ids.Foreign() || !r.owned()
	if cannotRepair || proven || len(r.epochs) == 0 {
		return nil, nil
	}
	at := r.firstUnbarriered()
	if at == noOffset && r.tail.End >= int64(r.floor.Durable) {
		return nil, nil
	}
	unlisted, fileIsOlder, err := r.firstUnlisted(min(at, r.tail.End))
	at = min(at, unlisted)
	if err != nil || fileIsOlder || at == noOffset {
		return nil, err
	}
	if int64(r.floor.Durable) <= at { // a crash has come between a cut and the file's next version
		r.epochs = r.epochs.CutAt(storefs.LogOff(at))
		return nil, nil
	}
	reason := fmt.Sprintf("the records are older than %s, which lists another epoch there", NameEpochFile)
	return &Hole{Damage: r.log.DamageAt(at, reason), Stale: true, Tail: true, staleEnd: r.tail.Last}, nil
}

// firstUnbarriered goes back through the listed epochs until one begins with its barrier. It returns the
// first record that lies where the barrier of a later one belongs.
func (r *recovery) firstUnbarriered() int64 {
	first := noOffset
	for _, e := range slices.Backward(r.epochs.CutAt(storefs.LogOff(r.tail.Last))) {
		start := int64(e.Start)
		if start < r.log.MinOffset() || r.mayBeRocketMQs(e) {
			break
		}
		raw, _ := r.reader.Copy(start, start+1) // damage proves nothing, and is found again
		if len(raw) == 0 {
			inside, ok := errors.AsType[*ForkError](r.reader.Diagnose(start))
			if ok && !r.isPlaceholder(int64(inside.At)) { // a skip of an earlier release may cover the barrier
				first = int64(inside.At)
			}
			continue
		}
		rec, reason := DecodeRecord(raw)
		b, ok := barrierIn(&rec)
		beginsEpoch := ok && b.Epoch == e.Epoch
		if reason == "" && (rec.Skipped() || beginsEpoch) {
			break
		}
		first = start
	}
	return first
}

func (r *recovery) isPlaceholder(at int64) bool {
	raw, _ := r.reader.Copy(at, at+1) // what cannot be read is none
	rec, unreadable := DecodeRecord(raw)
	return unreadable == "" && rec.Skipped()
}

// mayBeRocketMQs reports an epoch that another broker may have led, which writes no barrier. One that it
// has led with property checksums looks like ours, and a peer's equal record then ends the doubt.
func (r *recovery) mayBeRocketMQs(e ha.EpochStart) bool {
	if r.reader.Shared && e.Start >= r.reader.Others {
		return true
	}
	if r.owner.CRCFrom >= 0 {
		return e.Start < r.owner.CRCFrom
	}
	alone := !r.found.HasPeers
	return alone // without checksums only a peer can tell
}

// firstUnlisted reads the log from well in front of an offset, and returns the first barrier that the
// file does not list. A barrier or a metadata record of a later epoch shows instead that the file is the older of the two.
func (r *recovery) firstUnlisted(before int64) (first int64, fileIsOlder bool, err error) {
	from := max(before-commitlog.MaxSalvage, r.log.MinOffset())
	first = noOffset
	err = r.reader.WalkAround(from-from%r.o.Segment, r.tail.Last, func(f *Found, at int64) bool {
		if e, ok := sysrecord.NamedEpoch(&f.Record); ok && e.Epoch > r.epochs.Last().Epoch && r.trustsNamedEpochs() {
			fileIsOlder = true
			return false
		}
		b, ok := barrierIn(&f.Record)
		if !ok || b.Start < r.epochs[0].Start || slices.ContainsFunc(r.epochs, b.Epochs().Last().Same) {
			return true
		}
		first, fileIsOlder = min(first, at), b.Epoch > r.epochs.Last().Epoch
		return !fileIsOlder
	}, func(int64, int64, error) {})
	return first, fileIsOlder, err
}

func barrierIn(r *Record) (b Barrier, ok bool) {
	if string(r.Topic) != BarrierTopic {
		return Barrier{}, false
	}
	b, err := DecodeBarrier(r.Body)
	return b, err == nil
}

// trustsNamedEpochs is false after RocketMQ has written to the log. Its epochs may have started again, and
// its retention may have left Lockstep's last metadata record on only some replicas.
func (r *recovery) trustsNamedEpochs() bool { return !r.ids.Foreign() && !r.visited() }

// withNamed adds the epoch that a record names to a list, if it is a later one, or the one in which the
// log begins.
func (r *recovery) withNamed(list ha.Epochs, rec *Record) ha.Epochs {
	e, ok := sysrecord.NamedEpoch(rec)
	if !ok || e.Epoch <= list.Last().Epoch || e.Start < list.Last().Start || !r.trustsNamedEpochs() {
		return list
	}
	if len(list) == 0 && int64(e.Start) > r.log.MinOffset() {
		return list
	}
	return list.Append(e)
}

// withSkipped adds the epoch of the last metadata record, if a placeholder stands for its barrier. No slave
// could copy an epoch that begins inside a placeholder.
func (r *recovery) withSkipped(list ha.Epochs, meta [][]byte) ha.Epochs {
	if len(list) == 0 || len(meta) == 0 {
		return list
	}
	last, _ := DecodeRecord(meta[len(meta)-1])
	if longer := r.withNamed(list, &last); len(longer) > len(list) && r.isPlaceholder(int64(longer.Last().Start)) {
		return longer
	}
	return list
}

// epochsWith merges the file's epochs with those that the log's records list. newest is the list of the last barrier alone.
func (r *recovery) epochsWith(derived, newest ha.Epochs, end ha.LogOffset) ha.Epochs {
	barriers := verdict.Barriers{Derived: derived, Newest: newest, First: storefs.LogOff(r.log.MinOffset())}
	return MergeEpochs(derived, verdict.Epochs(r.epochs, barriers), end)
}

// proveEpochs performs an OpRepair at a stale hole. It writes nothing: either the peer has the same
// record, so that the listed epoch has no barrier, or the log is of another history. The caller holds meta.
func (s *Store) proveEpochs(op *Op) error {
	own, err := s.puller.Reader.Copy(int64(op.Off), int64(op.Off)+1)
	if err != nil {
		return err
	}
	if len(op.Blob) < len(own) || !slices.Equal(op.Blob[:len(own)], own) {
		return &ForkError{At: op.Off}
	}
	s.settled.epochsProven = true
	return nil
}

// clearStale keeps the records of a stale hole aside, and removes them from the log's files. That goes from
// the end, so a crash leaves the same hole or none.
func (s *Store) clearStale(h *Hole) (*Salvaged, error) {
	if !h.Stale {
		return nil, fmt.Errorf("%w: the records at %d are not stale", ErrInvalid, h.Damage.Log)
	}
	at := int64(h.Damage.Log)
	kept, err := salvage.Keep(s.fsys, s.puller.Reader, at, h.staleEnd, h.Damage.Reason)
	if err != nil {
		return nil, err
	}
	return kept, s.log.CutFiles(at)
}
