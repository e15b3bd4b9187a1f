package repair

import (
	"errors"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/recovery"
	"lockstep/node/wire"
	"lockstep/storage"
)

// maxServing bounds the reads under way for other brokers.
const maxServing = 8

// own describes this broker's log, as far as it is written.
func (s *Service) own() recovery.Log {
	if r := s.unstarted(); r != nil {
		return recovery.Describe(r)
	}
	log := s.log.Describe()
	log.Name, log.End = s.parts.LogName(), s.log.Written()
	return log
}

// stale reports that recovery has stopped at records which are not of the epochs that the store lists.
func (s *Service) stale() bool { return s.stopped != nil && s.stopped.Hole.Stale }

// describe says what this log is, and which epoch it has at an offset.
func (s *Service) describe(off ha.LogOffset) wire.ReadLogResponse {
	d, id := s.own().At(off), s.store.ID()
	if r := s.unstarted(); r != nil {
		id = r.Identity
	}
	d.Store, d.Nonce = id.Store, nonceOf(id)
	if s.role.Serving() {
		d.MasterEpoch, d.MasterStart = s.role.Epoch(), s.role.Start()
	}
	return d
}

// ServeRead answers wire.ReqReadLog.
func (s *Service) ServeRead(_ node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.ReadLogRequest
	if !s.env.Header(id, f, &h) {
		return
	}
	if h.ClusterName != s.o.BrokerClusterName || h.BrokerName != s.o.BrokerName {
		s.env.Reject(id, f, wire.CodeInvalidParameter, fmt.Sprintf("this broker belongs to %s/%s", s.o.BrokerClusterName, s.o.BrokerName))
		return
	}
	if p := s.meet(h.Address); p != nil && h.Bytes == 0 && h.Offset == 0 {
		s.askAgain() // it has just started
	}
	request, d := wire.Frame{Head: wire.Head{Opaque: f.Head.Opaque, Flag: f.Head.Flag, Sealed: f.Head.Sealed}}, s.describe(h.Offset)
	busy := func() {
		s.env.Reply(id, &request, wire.CodeSystemBusy, "the log cannot be read now: try again", nil, nil)
	}
	salvaged := h.Salvaged && !h.Compare && h.Offset >= d.End && s.usable()
	trusted := d.End
	if s.stale() {
		trusted = s.stopped.Hole.Damage.Log
	}
	switch {
	case h.Bytes < 0 || h.Bytes > storage.MaxCopyBytes:
		s.env.Reject(id, f, wire.CodeSystemError, fmt.Sprintf("%d bytes were asked for: the limit is %d", h.Bytes, storage.MaxCopyBytes))
	case h.Bytes == 0 || h.Offset < d.Min || h.Offset >= d.End && !salvaged || h.Compare && d.MasterEpoch == 0:
		s.env.ReplyOK(id, f, d)
	case h.Offset >= trusted && !salvaged:
		d.Damaged = true
		s.env.ReplyOK(id, f, d)
	case !s.usable() || s.serving == maxServing:
		busy()
	default:
		op := storage.Op{Lane: storage.LaneRead, Kind: storage.OpCopy, Gen: s.log.Generation(), Off: h.Offset, Salvaged: salvaged}
		if !salvaged {
			op.Max = int(min(ha.LogOffset(h.Bytes), trusted-h.Offset))
		}
		if s.serving++; h.Compare {
			op.Kind = storage.OpVerify
		}
		s.disk(op, func(r *storage.Result) {
			if s.serving--; !s.usable() || r.Op.Gen != s.log.Generation() {
				busy()
			} else if d, records, ok := s.wasRead(&h, r); ok {
				s.env.Reply(id, &request, wire.CodeSuccess, "", wire.EncodeExt(d), records)
			} else {
				busy()
			}
		})
	}
}

// wasRead makes the answer of a read for another broker.
func (s *Service) wasRead(h *wire.ReadLogRequest, r *storage.Result) (d wire.ReadLogResponse, records []byte, ok bool) {
	d = s.describe(h.Offset)
	if r.Op.Salvaged {
		d.Salvaged = len(r.Bytes) > 0
		return d, r.Bytes, r.Err == nil
	}
	damage := storage.LogDamage(r.Err)
	_, d.Inside = errors.AsType[*storage.ForkError](r.Err)
	d.Damaged, d.Equal = damage != nil, h.Compare && r.Err == nil && int64(r.Digest) == h.Digest
	// The sender's offset is a record's start here only if a valid one was found there.
	if d.Damaged && s.unstarted() == nil && (h.Compare || len(r.Bytes) > 0) {
		s.noteHole(damage)
	}
	if !d.Equal {
		records = r.Bytes
	}
	return d, records, r.Err == nil || d.Damaged || d.Inside
}
