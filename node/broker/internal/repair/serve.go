package repair

import (
	"errors"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/storage"
)

// maxServing bounds the reads under way for other brokers.
const maxServing = 8

// describe says what this log is, and which epoch it has at an offset.
func (s *Service) describe(off ha.LogOffset) (d wire.ReadLogResponse) {
	var epochs ha.Epochs
	id := s.store.ID()
	if r := s.unstarted(); r != nil {
		d.Log, d.Min, d.End, epochs, id = r.Log, r.Min, r.End, r.Epochs, r.Identity
	} else {
		d.Log, d.Min, d.End, epochs = s.parts.LogName(), s.log.Min(), s.log.Written(), s.log.Epochs()
	}
	d.Store, d.Nonce = id.Store, nonceOf(id)
	if e, end, ok := epochs.At(off, 0); ok {
		d.Epoch, d.EpochStart, d.EpochEnd = e.Epoch, e.Start, end
	} else if len(epochs) > 0 {
		d.EpochEnd = epochs[0].Start
	}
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
	switch {
	case h.Bytes < 0 || h.Bytes > storage.MaxCopyBytes:
		s.env.Reject(id, f, wire.CodeSystemError, fmt.Sprintf("%d bytes were asked for: the limit is %d", h.Bytes, storage.MaxCopyBytes))
	case h.Bytes == 0 || h.Offset < d.Min || h.Offset >= d.End && !salvaged || h.Compare && d.MasterEpoch == 0:
		s.env.ReplyOK(id, f, d)
	case !s.usable() || s.serving == maxServing:
		busy()
	default:
		op := storage.Op{Lane: storage.LaneRead, Kind: storage.OpCopy, Gen: s.log.Generation(), Off: h.Offset, Salvaged: salvaged}
		if !salvaged {
			op.Max = int(min(ha.LogOffset(h.Bytes), d.End-h.Offset))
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
