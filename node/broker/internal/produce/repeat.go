package produce

import (
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/dedup"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/wire"
	"lockstep/storage"
)

// mark makes the mark of a send's next message, and starts that message's properties with it.
func (pr *Service) mark(p *preparedSend, dst, body []byte, properties string, flag int32) []byte {
	h := &p.header
	p.mark = dedup.MarkOf(&dedup.Send{Topic: h.Topic, Group: h.ProducerGroup, Properties: properties, Flag: flag, SysFlag: h.SysFlag,
		Reconsumed: h.ReconsumeTimes, Position: int32(len(p.messages)), Body: body}, p.try, pr.o.DeduplicationWindow > 0)
	p.mayRepeat = p.mayRepeat || p.mark.Windowed()
	return p.mark.Append(dst)
}

// markRoom is the most that a mark adds to the properties of a send's message, bytes.
func (pr *Service) markRoom(p *preparedSend) int {
	if p.try != "" || pr.o.DeduplicationWindow > 0 {
		return dedup.Size
	}
	return 0
}

// awaitsIndex reports whether a send has to wait until this broker knows what it stored before its start.
func (pr *Service) awaitsIndex(p *preparedSend) bool {
	return p.mayRepeat && pr.log.IsMaster() && !pr.repeats.Ready()
}

// findOriginals notes which messages of a send are stored already, and reports whether the first is.
// A truncation may have left only the first messages of a batch.
func (pr *Service) findOriginals(p *preparedSend) bool {
	for i := range p.messages {
		original, ok := pr.repeats.Find(p.messages[i].mark, p.topic)
		if !ok {
			break
		}
		p.originals = append(p.originals, original)
	}
	return len(p.originals) > 0
}

// answerRepeat answers a single send with the place of its original. It waits for the end of
// the log, so that the original is proven under this master's authority.
func (pr *Service) answerRepeat(now node.Now, s node.SessionID, f *wire.Frame, p *preparedSend, recall *replog.Recall) {
	o := p.originals[0]
	pr.acknowledge(now, f, p, &replog.Waiter{Session: s, Opaque: f.Head.Opaque, Kind: replog.WaitSend, Arrived: p.arrived, Epoch: pr.log.CurrentEpoch(),
		Queue: o.Queue, Count: 1, TxID: p.uniqKey, Sealed: f.Head.Sealed, Log: o.Log, End: pr.log.End(), QueueOffset: o.QueueOffset,
		IDs: string(originalIDs(p.originals)), Recall: recall})
	pr.env.Changed() // that end may be proven already
}

// originalIDs joins offset message ids with commas, as many as appendID would.
func originalIDs(originals []dedup.Original) (ids []byte) {
	for _, o := range originals {
		if len(ids) > maxIDListBytes {
			break
		}
		ids = append(append(ids, storage.MessageID(o.Host, o.Log)...), ',')
	}
	return ids[:len(ids)-1]
}

// repeatTimer answers with the recall handle of the original, which it has to read.
func (pr *Service) repeatTimer(now node.Now, s node.SessionID, f *wire.Frame, p *preparedSend) {
	f = &wire.Frame{Head: f.Head}
	answer := func(now node.Now, record []byte) {
		if handle, ok := pr.holders.Timers.RecallHandleOf(record); ok {
			pr.answerRepeat(now, s, f, p, &replog.Recall{Handle: handle})
		} else {
			pr.Refuse(s, f, &replog.Refusal{Code: wire.CodeSystemError, Remark: "the first try of this send cannot be read from the disk"})
		}
	}
	switch record := pr.log.HotRecord(p.originals[0].Log); {
	case record != nil:
		answer(now, record)
	case pr.log.ReadsFull():
		pr.Refuse(s, f, &replog.Refusal{Code: wire.CodeServiceNotAvailable, Remark: env.Overloaded})
	default:
		pr.log.Read(storage.Op{Kind: storage.OpRead, Off: p.originals[0].Log, Max: 1}, func(now node.Now, r storage.Result) {
			if why := pr.log.Admit(now); why != nil {
				pr.Refuse(s, f, why)
			} else if r.Op.Gen != pr.log.Generation() {
				answer(now, nil)
			} else {
				answer(now, commitlog.FirstRecord(r.Bytes))
			}
		})
	}
}
