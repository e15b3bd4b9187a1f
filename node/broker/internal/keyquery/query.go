package keyquery

import (
	"slices"
	"strings"
	"time"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/names"
	"lockstep/node/wire"
	"lockstep/storage"
)

const (
	// Hold is how long a query without a conclusive answer is repeated. The Java client reports
	// any refusal as "no message", so a short wait serves it better.
	Hold       = 2 * time.Second
	retryPause = 100 * time.Millisecond
	// uniqueKeyMatches replaces maxNum in a query by unique key, as in RocketMQ.
	uniqueKeyMatches = 32
)

// query is a request that has no answer yet.
type query struct {
	session        node.SessionID
	frame          wire.Frame
	key            storage.KeyQuery
	end            ha.LogOffset // of the log when it arrived
	retry, expires node.Time
	doubt          string // why the last try was not conclusive
}

func (q *query) forPending() bool { return q.frame.Head.Code == wire.ReqQueryPending }

// ServeQuery answers code 12 and wire.ReqQueryPending.
func (s *Service) ServeQuery(now node.Now, session node.SessionID, f *wire.Frame) {
	var h wire.QueryMessageRequest
	if !s.env.Header(session, f, &h) {
		return
	}
	indexType, _ := f.Head.Ext.Get("indexType")
	h.Unique = h.Unique || indexType == "U"
	if h.Unique {
		h.MaxNum = uniqueKeyMatches
	}
	if code, remark := s.refusal(&h, indexType); remark != "" {
		s.env.Reject(session, f, code, remark)
		return
	}
	s.queries++
	q := &query{
		session: session, frame: wire.Frame{Head: wire.Head{Code: f.Head.Code, Flag: f.Head.Flag, Opaque: f.Head.Opaque, Sealed: f.Head.Sealed}},
		end: s.log.End(), expires: now.Mono.Add(Hold), doubt: "the disk is busy",
		key: storage.KeyQuery{
			Topic: strings.Clone(h.Topic), Key: strings.Clone(h.Key), Unique: h.Unique, BeginMillis: h.BeginTimestamp, EndMillis: h.EndTimestamp,
			MaxMsgs: min(int(h.MaxNum), s.o.MaxMsgsNumBatch), MaxBytes: names.MaxPullAnswerBytes,
		},
	}
	if q.forPending() {
		q.key.Topic, q.key.RealTopic = storage.PendingTopic, q.key.Topic
	}
	s.waiting = append(s.waiting, q)
}

func (s *Service) refusal(h *wire.QueryMessageRequest, indexType string) (code int32, remark string) {
	switch {
	case !s.o.MessageIndexEnable:
		return wire.CodeSystemError, "this broker keeps no key index: set messageIndexEnable=true"
	case indexType != "" && indexType != "K" && indexType != "U":
		return wire.CodeSystemError, "indexType " + names.QuoteShort(indexType) + " is not supported: query by key (K) or unique key (U)"
	case h.Key == "" || len(h.Key) > storage.MaxProperties:
		return wire.CodeSystemError, "the key must have 1 to 32767 bytes"
	case h.MaxNum <= 0:
		return wire.CodeSystemError, "maxNum must be at least 1"
	case h.Topic == storage.MetaTopic || h.Topic == storage.PendingTopic:
		return wire.CodeNoPermission, "the topic " + h.Topic + " is internal"
	case len(s.waiting) >= s.o.MaxDiskReads:
		return wire.CodeSystemBusy, env.Overloaded
	}
	return wire.CodeSystemError, names.CheckTopicName(h.Topic)
}

// canStart reports whether the disk is free and has every message that came before q.
func (s *Service) canStart(q *query) bool {
	return !s.busy && !s.log.Cutting() && s.log.Written() >= min(q.end, s.log.End())
}

func (s *Service) settleQueries() {
	now := s.env.Now.Mono
	s.waiting = slices.DeleteFunc(s.waiting, func(q *query) bool {
		switch {
		case now >= q.retry && s.canStart(q):
			s.lookUp(q)
		case now >= q.expires:
			s.answer(q, &storage.Result{})
		default:
			return false
		}
		return true
	})
}

func (s *Service) lookUp(q *query) {
	led := s.role.Leads(s.env.Now.Mono)
	s.busy = true
	op := storage.Op{Kind: storage.OpLookup, Key: &q.key, Off: s.log.Written(), Confirm: s.log.Confirm()}
	s.log.Read(op, func(now node.Now, r storage.Result) {
		s.busy = false
		if r.Op.Gen != s.log.Generation() {
			r.Err, r.Bytes = storage.ErrStale, nil
		}
		if r.Err == nil {
			s.indexed, s.merging = ha.LogOffset(r.Offset), r.More
		}
		r.Bytes = s.withoutDeleted(r.Bytes)
		q.doubt, q.retry = s.doubtOf(q, &r), now.Mono.Add(retryPause)
		switch {
		case q.doubt != "" && q.retry < q.expires:
			s.waiting = append(s.waiting, q)
		case !led && len(r.Bytes) == 0:
			s.env.Reject(q.session, &q.frame, wire.CodeServiceNotAvailable, "no message found, but this broker is no master and may lack it: ask the master")
		default:
			s.answer(q, &r)
		}
	})
}

// withoutDeleted skips the matches that went with their topic. They are the oldest.
func (s *Service) withoutDeleted(records []byte) []byte {
	for len(records) > 0 {
		first := commitlog.FirstRecord(records)
		if r, reason := storage.DecodeRecord(first); reason != "" || !s.tables.State().Deleted(&r) {
			break
		}
		records = records[len(first):]
	}
	return records
}

// doubtOf says why the log may hold more matches than a look-up returned.
func (s *Service) doubtOf(q *query, r *storage.Result) string {
	switch {
	case r.Err != nil:
		return r.Err.Error()
	case r.Key.Incomplete != "" && s.failure != nil:
		return r.Key.Incomplete + "; indexing fails: " + s.failure.Error()
	case r.Key.Unconfirmed && q.forPending(): // the confirmed matches may be earlier places of that message
		return "a pending message with this key is not confirmed by the replicas yet"
	case r.Key.Unconfirmed && len(r.Bytes) == 0:
		return "a message with this key is stored but not confirmed by the replicas yet"
	}
	return r.Key.Incomplete
}

func (s *Service) answer(q *query, r *storage.Result) {
	code, remark := wire.CodeSuccess, ""
	if q.doubt != "" {
		remark = wire.RemarkQueryIncomplete + q.doubt
	}
	switch {
	case len(r.Bytes) > 0:
	case q.doubt != "":
		s.env.Reject(q.session, &q.frame, wire.CodeServiceNotAvailable, remark)
		return
	default:
		code, remark = wire.CodeQueryNotFound, "can not find message, maybe time range not correct"
	}
	if q.forPending() {
		s.env.Reply(q.session, &q.frame, code, remark, wire.EncodeExt(s.statesOf(r.Bytes)), r.Bytes)
		return
	}
	h := wire.QueryMessageResponse{IndexLastUpdateTimestamp: s.env.Now.Wall, IndexLastUpdatePhyOffset: int64(r.Op.Confirm)}
	s.env.Reply(q.session, &q.frame, code, remark, wire.EncodeExt(&h), r.Bytes)
}

// statesOf says what each of the held records waits for.
func (s *Service) statesOf(records []byte) *wire.QueryPendingResponse {
	var states []wire.PendingState
	for len(records) > 0 {
		r, reason := storage.DecodeRecord(commitlog.FirstRecord(records))
		invariant.That(reason == "", "a verified record does not decode: %s", reason)
		states = append(states, s.held.StateOf(&r))
		records = records[r.Size():]
	}
	return &wire.QueryPendingResponse{States: string(wire.MarshalBody(states))}
}
