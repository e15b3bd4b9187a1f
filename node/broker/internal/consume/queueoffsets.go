package consume

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/metadata"
	"lockstep/node/broker/internal/names"
	"lockstep/node/broker/internal/position"
	"lockstep/node/wire"
	"lockstep/node/wire/acl"
	"lockstep/storage"
)

// ServeQueueOffset answers 30 (max), 31 (min) and 32 (earliest store time). An
// unknown queue is an empty one.
func (cs *Service) ServeQueueOffset(now node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.QueueOffsetRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	var end int64
	if f.Head.Code != wire.ReqGetEarliestStoreTime {
		end = cs.noteBeginning(s, f, h.Topic, h.QueueID)
	}
	que := cs.log.QueueOf(h.Topic, h.QueueID)
	switch {
	case f.Head.Code == wire.ReqGetEarliestStoreTime:
		if que == nil || cs.metadata.MinOf(que) >= cs.log.Visible(que) {
			cs.env.ReplyOK(s, f, &wire.TimestampResponse{Timestamp: -1})
			return
		}
		cs.readFirst(now, s, f, que, firstForTime, nil)
	case que == nil:
		cs.env.ReplyOK(s, f, &wire.OffsetResponse{})
	case f.Head.Code == wire.ReqGetMinOffset && cs.metadata.InGap(que, 0):
		cs.env.ReplyOK(s, f, &wire.OffsetResponse{Offset: cs.metadata.State().Floor(h.Topic, h.QueueID)})
	case f.Head.Code == wire.ReqGetMinOffset:
		cs.env.ReplyOK(s, f, &wire.OffsetResponse{Offset: cs.metadata.MinOf(que)})
	case h.Uncommitted:
		cs.env.ReplyOK(s, f, &wire.OffsetResponse{Offset: que.Next()})
	default:
		cs.env.ReplyOK(s, f, &wire.OffsetResponse{Offset: end})
	}
}

// noteBeginning takes a request by which a consumer chooses its own position: code 29, 30 or 31. It returns the answer to code 30.
func (cs *Service) noteBeginning(s node.SessionID, f *wire.Frame, topic string, queue int32) (end int64) {
	if wire.ClientOf(&f.Head).TakesQueryTimeoutForNoOffset && f.Head.Code != wire.ReqGetMinOffset {
		cs.positions.Begins(s, topic, queue)
	}
	switch {
	case cs.log.QueueOf(topic, queue) == nil: // All its offsets are 0.
	case f.Head.Code == wire.ReqGetMaxOffset:
		end = cs.positions.AsksForEnd(s, topic, queue)
	default:
		cs.positions.Seeks(s, topic, queue)
	}
	cs.positions.AskedForPosition(s, topic, queue, f.Head.Code != wire.ReqGetMaxOffset, end)
	return end
}

// firstUse says what the first message of a queue is read for.
type firstUse uint8

const (
	firstForOffset firstUse = iota // code 14: is the queue young
	firstForTime                   // code 32: its store time
)

// firstRead waits for the first message of a queue.
type firstRead struct {
	session node.SessionID
	frame   wire.Frame
	use     firstUse
	min     int64           // its queue offset
	query   *position.Query // of firstForOffset
}

// readFirst answers f from the first message of que, in memory or on disk.
func (cs *Service) readFirst(now node.Now, s node.SessionID, f *wire.Frame, que *commitlog.Queue, use firstUse, query *position.Query) {
	first := &firstRead{session: s, frame: *f, use: use, query: query}
	first.frame.Body = nil
	first.min = cs.metadata.MinOf(que)
	if e, ok := que.Entry(first.min); ok {
		if record := cs.log.Hot(e.Log, e.Size); record != nil {
			first.answer(cs, record)
			return
		}
	}
	if cs.log.ReadsFull() {
		cs.env.Reject(s, f, wire.CodeSystemBusy, env.Overloaded)
		return
	}
	cs.log.Read(storage.Op{Kind: storage.OpPull, Pull: storage.PullArgs{Topic: que.Topic(), Queue: que.ID(),
		Offset: first.min, MaxMsgs: 1, MaxBytes: 1, Limit: cs.log.End()}},
		func(now node.Now, res storage.Result) { first.done(cs, now, res) })
}

func (r *firstRead) done(cs *Service, now node.Now, res storage.Result) {
	switch {
	case cs.env.KindOf(r.session) != env.SessionClient: // The tracker has forgotten that connection.
	case errors.Is(res.Err, storage.ErrRange), res.Err == nil && len(res.Bytes) == 0:
		r.nothing(cs)
	case res.Err != nil:
		cs.env.Reject(r.session, &r.frame, wire.CodeSystemError, "read the first message: "+res.Err.Error())
	default:
		r.answer(cs, res.Bytes)
	}
}

// nothing answers when the message expired while it was read.
func (r *firstRead) nothing(cs *Service) {
	if r.use == firstForTime {
		cs.env.ReplyOK(r.session, &r.frame, &wire.TimestampResponse{Timestamp: -1})
		return
	}
	cs.answerQuery(r.session, &r.frame, r.query, cs.positions.QueryWithFirst(r.query, 0, false))
}

func (r *firstRead) answer(cs *Service, record []byte) {
	rec, reason := storage.DecodeRecord(commitlog.FirstRecord(record))
	switch {
	case reason != "":
		cs.env.Reject(r.session, &r.frame, wire.CodeSystemError, "the first message does not decode: "+reason)
	case r.use == firstForTime:
		cs.env.ReplyOK(r.session, &r.frame, &wire.TimestampResponse{Timestamp: rec.StoreMillis})
	default:
		cs.answerQuery(r.session, &r.frame, r.query, cs.positions.QueryWithFirst(r.query, rec.Physical, true))
	}
}

// ServeSearchOffset answers code 29.
func (cs *Service) ServeSearchOffset(now node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.SearchOffsetRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	if cs.refuseLiteTopic(s, f) {
		return
	}
	upper := strings.EqualFold(h.BoundaryType, "UPPER")
	if !upper && h.BoundaryType != "" && !strings.EqualFold(h.BoundaryType, "LOWER") {
		cs.env.Reject(s, f, wire.CodeInvalidParameter, "boundaryType "+names.QuoteShort(h.BoundaryType)+" is neither LOWER nor UPPER")
		return
	}
	cs.noteBeginning(s, f, h.Topic, h.QueueID)
	que := cs.log.QueueOf(h.Topic, h.QueueID)
	if que == nil {
		cs.env.ReplyOK(s, f, &wire.OffsetResponse{})
		return
	}
	find := &seekRead{session: s, frame: *f, upper: upper, millis: h.Timestamp}
	find.frame.Body = nil
	if upper && find.millis < 1<<62 {
		find.millis++ // the largest ≤ t is the one before the smallest ≥ t + 1
	}
	if off, ok := cs.SeekHot(que, find.millis); ok {
		find.answer(cs, que, off)
		return
	}
	if cs.log.ReadsFull() {
		cs.env.Reject(s, f, wire.CodeSystemBusy, env.Overloaded)
		return
	}
	cs.log.Read(storage.Op{Kind: storage.OpSeek, WallMillis: find.millis,
		Pull: storage.PullArgs{Topic: que.Topic(), Queue: que.ID(), Offset: cs.metadata.MinOf(que), Limit: cs.log.Confirm()}},
		func(now node.Now, res storage.Result) { find.done(cs, now, res) })
}

// SeekHot looks among the messages in memory for the first that was stored at
// millis or later. ok is false when an older message may qualify too. Store times
// do not fall along the queue by more than clock steps between masters.
func (cs *Service) SeekHot(que *commitlog.Queue, millis int64) (off int64, ok bool) {
	return seekTail(cs.metadata.MinOf(que), cs.log.Visible(que), millis, func(off int64) (stored int64, hot bool) {
		e, hot := que.Entry(off)
		if !hot {
			return 0, false
		}
		record := cs.log.Hot(e.Log, e.Size)
		if record == nil {
			return 0, false
		}
		r, reason := storage.DecodeRecord(record)
		if reason != "" {
			return math.MinInt64, true // nothing of ours is so; it counts as old
		}
		return r.StoreMillis, true
	})
}

// seekTail finds the first of [from,end) that was stored at millis or later, end when
// there is none; stored tells when one was, not hot for all below some point. It asks
// a few times for however many messages: it runs in the loop, and a client may repeat
// it.
func seekTail(from, end, millis int64, stored func(off int64) (millis int64, hot bool)) (off int64, ok bool) {
	first := func(lo int64, holds func(off int64) bool) int64 {
		for hi := end; lo < hi; {
			if mid := lo + (hi-lo)/2; holds(mid) {
				hi = mid
			} else {
				lo = mid + 1
			}
		}
		return lo
	}
	hot := first(from, func(off int64) bool { _, hot := stored(off); return hot })
	off = first(hot, func(off int64) bool { at, _ := stored(off); return at >= millis })
	return off, off > hot || hot == from
}

// seekRead waits for a search by store time.
type seekRead struct {
	session node.SessionID
	frame   wire.Frame
	upper   bool
	millis  int64
}

func (r *seekRead) done(cs *Service, now node.Now, res storage.Result) {
	var h wire.SearchOffsetRequest
	if err := r.frame.Header(&h); err != nil || res.Err != nil {
		cs.env.Reject(r.session, &r.frame, wire.CodeSystemError, fmt.Sprintf("search offset by time: %v", res.Err))
		return
	}
	que := cs.log.QueueOf(h.Topic, h.QueueID)
	if que == nil { // its records were cut away meanwhile
		cs.env.ReplyOK(r.session, &r.frame, &wire.OffsetResponse{})
		return
	}
	r.answer(cs, que, res.Offset)
}

// answer turns "first stored at millis or later" into the boundary asked for.
func (r *seekRead) answer(cs *Service, que *commitlog.Queue, off int64) {
	if r.upper {
		off--
	}
	off = max(cs.metadata.MinOf(que), min(off, cs.log.Visible(que)))
	cs.env.ReplyOK(r.session, &r.frame, &wire.OffsetResponse{Offset: off})
}

// ServeViewMessage answers code 33: the record at a commit log offset, once
// consumers may see it.
func (cs *Service) ServeViewMessage(now node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.ViewMessageRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	cs.view(s, f, ha.LogOffset(h.Offset), func(f *wire.Frame, record []byte) { cs.env.Reply(s, f, wire.CodeSuccess, "", nil, record) })
}

// view gives found a copy of the record at a log offset, or refuses the request.
func (cs *Service) view(s node.SessionID, f *wire.Frame, at ha.LogOffset, found func(f *wire.Frame, record []byte)) {
	if at < cs.log.Min() || at >= cs.log.Confirm() {
		cs.env.Reject(s, f, wire.CodeSystemError, noMessageAt(int64(at)))
		return
	}
	if cs.log.ReadsFull() {
		cs.env.Reject(s, f, wire.CodeSystemBusy, env.Overloaded)
		return
	}
	view := &viewRead{session: s, frame: *f, at: at, found: found}
	view.frame.Body = nil
	if record := cs.log.HotRecord(at); record != nil {
		view.answer(cs, record)
		return
	}
	cs.log.Read(storage.Op{Kind: storage.OpRead, Off: at, Max: 1},
		func(now node.Now, res storage.Result) { view.done(cs, now, res) })
}

func noMessageAt(off int64) string {
	return fmt.Sprintf("can not find message by the offset, %d", off)
}

// viewRead waits for the record at a log offset.
type viewRead struct {
	session node.SessionID
	frame   wire.Frame
	at      ha.LogOffset
	found   func(f *wire.Frame, record []byte)
}

func (r *viewRead) done(cs *Service, now node.Now, res storage.Result) {
	switch {
	case errors.Is(res.Err, storage.ErrCorrupt): // so looks every offset at which no message begins
		cs.env.Reject(r.session, &r.frame, wire.CodeSystemError, noMessageAt(int64(r.at)))
		return
	case res.Err != nil:
		cs.env.Reject(r.session, &r.frame, wire.CodeSystemError, noMessageAt(int64(r.at))+": "+res.Err.Error())
		return
	}
	r.answer(cs, commitlog.FirstRecord(res.Bytes))
}

// answer checks that a visible record really starts at the offset.
func (r *viewRead) answer(cs *Service, record []byte) {
	rec, reason := storage.DecodeRecord(record)
	if reason == "" {
		reason = rec.Verify(r.at, storage.PropCRCPresent)
	}
	if reason != "" || rec.End() > cs.log.Confirm() || rec.Overruns() || cs.metadata.State().Deleted(&rec) || !r.mayRead(&rec) {
		cs.env.Reject(r.session, &r.frame, wire.CodeSystemError, noMessageAt(int64(r.at)))
		return
	}
	r.found(&r.frame, append([]byte(nil), record...))
}

// mayRead reports whether the user may see a record. A held message needs Get on the topic that it is
// meant for: a consumer's right does not cover what may yet be rolled back.
func (r *viewRead) mayRead(rec *storage.Record) bool {
	if string(rec.Topic) == storage.PendingTopic && r.frame.Head.Code == wire.ReqViewMessage {
		topic, _ := storage.Property(rec.Properties, storage.PropRealTopic)
		return acl.May(r.frame.Caller, acl.Get, string(topic))
	}
	return acl.MayRead(&r.frame, string(rec.Topic))
}

// ServeQueryOffset answers code 14.
func (cs *Service) ServeQueryOffset(now node.Now, s node.SessionID, f *wire.Frame) {
	var h wire.QueryOffsetRequest
	if !cs.env.Header(s, f, &h) {
		return
	}
	k := metadata.GroupQueue{Group: h.ConsumerGroup, Topic: h.Topic, Queue: h.QueueID}
	q := position.Query{Session: s, Named: f.Member(), Queue: k, Tool: h.KeepUnset, Waited: cs.starts.resuming}
	q.Habits = habitsOf(wire.ClientOf(&f.Head))
	if v := cs.positions.Query(&q); v.Action == position.ReadFirst {
		cs.readFirst(now, s, f, cs.log.QueueOf(h.Topic, h.QueueID), firstForOffset, new(q))
	} else {
		cs.answerQuery(s, f, &q, v)
	}
}
