package pop

import (
	"cmp"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/inflight"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
	"lockstep/storage"
)

// maxStarts bounds the starts whose time is remembered.
const maxStarts = 4096

// started is what a master remembers of a start that it has logged.
type started struct {
	wall int64
	end  ha.LogOffset // of its record
}

// hasStarted reports whether the log says where a group begins in a topic.
func (sv *Service) hasStarted(k inflight.Key) bool {
	return sv.metadata.State().Offsets[metadata.OffsetKey(k)] != nil
}

// promisesStart reports a poll whose client takes "no message" to mean that its group gets all later ones.
func (p *poll) promisesStart() bool { return p.takes() && p.fromLast && !p.away }

func startNotStored(k inflight.Key) *replog.Refusal {
	return refusal(wire.CodeSystemError, "the start of the new group %s in topic %s is not stored yet: receive again", k.Group, k.Topic)
}

// startUnconfirmed reports that a failover may yet undo a group's start.
func (sv *Service) startUnconfirmed(k inflight.Key) bool {
	end := sv.startedAt[k].end
	return end > sv.log.Confirm() && end <= sv.log.End()
}

// start logs where a group begins in each queue of a topic that is new to it, and reports whether
// that is known. A queue that is added later begins at its first message.
func (r *round) start(p *poll) bool {
	k := r.sub.key
	if r.hasStarted(k) || r.queues == 0 {
		return true
	}
	if why := r.metadata.CheckCommit(metadata.OffsetKey(k), r.queues-1, 0); why != nil {
		p.refusal = why
		return false
	}
	updates, known := make([]inflight.Update, r.queues), true
	for id := range r.queues {
		cursor, ok := r.startOf(p, id)
		updates[id], known = inflight.Update{Key: k, Queue: id, Cursor: cursor}, known && ok
	}
	if !known {
		return false
	}
	r.write(updates...)
	p.started = true
	if r.startedAt == nil || len(r.startedAt) >= maxStarts {
		r.startedAt = map[inflight.Key]started{}
	}
	r.startedAt[k] = started{cmp.Or(p.since, r.env.Now.Wall), r.log.End()}
	return true
}

// startOf is where a group begins in one queue. It may have to be read from the disk first.
func (r *round) startOf(p *poll, id int32) (cursor int64, known bool) {
	first, end := r.bounds(id)
	fromFirst := !p.fromLast || p.away
	if fromFirst && r.inGap(id, 0) {
		return r.metadata.State().Floor(r.sub.key.Topic, id), true
	}
	if fromFirst || first >= end {
		return first, true
	}
	switch young, known := r.young(p, id); {
	case young || !known:
		return first, known
	case p.since == 0:
		return end - 1, true
	}
	cursor, known = p.sought[id]
	if !known && r.sub.reading[id] == 0 {
		if p.sought == nil {
			p.sought = map[int32]int64{}
		}
		seek := storage.Op{Kind: storage.OpSeek, WallMillis: p.since, Pull: storage.PullArgs{Topic: r.sub.key.Topic, Queue: id, Offset: first, Limit: r.log.Confirm()}}
		r.issue(p, seek, func(res *storage.Result) { p.sought[id] = res.Offset })
	}
	return min(max(cursor, first), end-1), known
}

// notice answers a notification. It tells a proxy when the group started, so that other broker
// groups can start it at the same time.
func (sv *Service) notice(k inflight.Key, r wire.NotificationResponse) *replog.Result {
	r.StartedAt = max(sv.startedAt[k].wall, wire.StartedLongAgo)
	if !sv.hasStarted(k) {
		r.StartedAt = wire.NotStarted
	}
	return &replog.Result{Header: wire.EncodeExt(&r)}
}

// young reports whether a queue still has its first message, within youngTopicBytes of the log's end.
func (r *round) young(p *poll, id int32) (young, known bool) {
	topic := r.sub.key.Topic
	near := func(at ha.LogOffset) bool { return int64(r.log.End()-at) <= r.o.YoungTopicBytes }
	first, _ := r.bounds(id)
	switch e, hot := r.log.QueueOf(topic, id).Entry(first); {
	case first > r.metadata.State().Floor(topic, id):
		return false, true
	case near(r.log.Min()):
		return true, true
	case hot:
		return near(e.Log), true
	}
	young, known = p.young[id]
	if !known && r.sub.reading[id] == 0 {
		if p.young == nil {
			p.young = map[int32]bool{}
		}
		r.issue(p, storage.Op{Kind: storage.OpEntries, Pull: storage.PullArgs{Topic: topic, Queue: id, Offset: first, MaxMsgs: 1}},
			func(res *storage.Result) { p.young[id] = near(res.Entries[0].Log) })
	}
	return young, known
}
