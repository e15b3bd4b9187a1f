package checker

import (
	"encoding/binary"
	"fmt"
	"math"

	"lockstep/internal/ha"
)

// storedRecord identifies a record of a group's log.
type storedRecord struct {
	group string
	log   ha.LogOffset
	hash  uint64
}

// Stored checks a success that rests on the record at a.Log, and is no SEND_OK of a keyed message: an
// offset commit, for example. The record must satisfy the policy now, and every later master must hold
// it. a.Key describes the request. For a renewal it suffices that the record is confirmed.
//
// The result is the key under which LossAllowed knows the record.
func (l *Ledger) Stored(a Ack, renewal bool) string {
	raw := l.recordAt(&a)
	if raw == nil {
		l.fail("not-appended", a.At, "%s is answered, and broker %d holds no record at %d", a.Key, a.Master, a.Log)
		return a.Key
	}
	id := storedRecord{a.Group, a.Log, hashOf(raw)}
	if m := l.stored[id]; m != nil && !m.lost {
		return m.ack.Key
	}
	a.Key = fmt.Sprintf("%s (%s, epoch %d, log %d)", a.Key, a.Group, a.Epoch, a.Log)
	m := l.enter(a)
	m.kind, m.size, m.raw, m.hash = toRequester, len(raw), raw, id.hash
	l.stored[id] = m
	l.began[a.Key] = math.MinInt64 / 2 // a checkpoint or a copy may replace it at any age
	m.account.reads = append(m.account.reads, m)
	l.gather(m)
	l.gatherPast(m)
	before := len(l.out)
	if l.evidence(m); renewal && len(l.out) > before {
		l.out = l.out[:before]
		l.confirmed(m)
	}
	m.raw = nil
	l.overtaken(m)
	return a.Key
}

func (l *Ledger) recordAt(a *Ack) []byte {
	size := l.truth.Cached(a.Group, a.Master, a.Log, 4)
	if size == nil || binary.BigEndian.Uint32(size) == 0 {
		return nil
	}
	return l.truth.Cached(a.Group, a.Master, a.Log, int(binary.BigEndian.Uint32(size)))
}
