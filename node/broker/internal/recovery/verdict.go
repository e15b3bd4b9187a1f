package recovery

import (
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// Verdict is what a peer's answer proves about a record that this broker cannot read.
type Verdict uint8

// The verdicts.
const (
	// Unasked is a peer whose first answer is still awaited.
	Unasked Verdict = iota
	// Silent is a peer that has not answered. That proves nothing.
	Silent
	// Offers says that the peer has sent the record. The store has yet to take it.
	Offers
	// BeginsLater says that the peer's log begins behind the record. AssessBeginning tells why.
	BeginsLater
	// Damaged says that the peer cannot read the record either.
	Damaged
	// Lacks says that the peer's log does not have the record.
	Lacks
	// MasterLacks is Lacks from a serving master whose own beginning is missing.
	MasterLacks
	// Newer says that the peer has the place in an epoch that this log does not know of.
	Newer
	// Overruled says that a serving master has moved on from this log: it has another epoch at that
	// place, or begins behind all that the logs share.
	Overruled
	// Ahead says that a peer that is no master begins behind all that the logs share.
	Ahead
	// Expired says that the peer has expired the record, and has the same log as this one behind it.
	Expired
	// Retired is Expired from a serving master, for a hole that has records behind it.
	Retired
	// Unwritable says that the peer's copy does not replace a whole unreadable page.
	Unwritable
	// Contradicts says that the peer has the epoch that this store lists there, and another valid record.
	Contradicts
)

// Inquiry is a broker's question for a record that it cannot read.
type Inquiry struct {
	Own Log
	At  ha.LogOffset
	// Highest is the newest epoch that the store has seen. An earlier master's word does not count.
	Highest ha.MasterEpoch
	// Unelected says that the broker is a classic master.
	Unelected bool
	Segment   ha.LogOffset // the size of one
}

// Place is what the broker takes its own log to be at the record, once it has a peer's answer.
func (q Inquiry) Place(a *wire.ReadLogResponse) wire.ReadLogResponse {
	own := q.Own.At(q.At)
	if q.Own.Hole != nil && q.Unelected && q.forgotten(a) {
		own.Epoch, own.EpochStart = a.Epoch, a.EpochStart // a slave has its epochs from this master
	}
	return own
}

// forgotten reports a peer with an epoch at the record that is newer than this log's last one.
func (q Inquiry) forgotten(a *wire.ReadLogResponse) bool {
	own := q.Own.At(q.At)
	return own.EpochEnd == 0 && a.Epoch > own.Epoch
}

// fromMaster reports an answer of a master that this broker would follow.
func (q Inquiry) fromMaster(a *wire.ReadLogResponse) bool {
	return SameName(q.Own.Name, a.Log) && a.MasterEpoch >= max(q.Highest, 1)
}

// Assess judges a peer's answer. shared is the offset up to which both logs have the same records
// (R1), and sent says that the answer has some.
func (q Inquiry) Assess(a *wire.ReadLogResponse, shared ha.LogOffset, sent bool) Verdict {
	own := q.Place(a)
	_, same := SharedEnd(&own, a, q.Segment)
	stopped, named := q.Own.Hole != nil, SameName(own.Log, a.Log)
	switch {
	case named && q.At < a.Min && a.Gap > 0 && q.fromMaster(a):
		return MasterLacks
	case q.At < a.Min && a.Gap > 0:
		return Lacks // its first offset is no word of retention
	case stopped && named && q.At < a.Min:
		return BeginsLater
	case stopped && !same && q.fromMaster(a):
		return Overruled
	case a.Salvaged, shared > q.At && sent:
		return Offers
	case shared > q.At && a.Damaged:
		return Damaged
	case !same && named && q.forgotten(a) && a.End > q.At:
		return Newer
	}
	return Lacks
}

// AssessBeginning judges the answer for the first offset of a peer that BeginsLater. That peer has
// expired only what was confirmed and no longer needed, so a log that agrees with it there can do
// without the same segments (R9).
func (q Inquiry) AssessBeginning(a *wire.ReadLogResponse) Verdict {
	own := q.Own.At(a.Min)
	_, same := SharedEnd(&own, a, q.Segment)
	continues := same && a.Min < own.End
	asNew := SameName(own.Log, a.Log) && a.Epoch >= max(q.Own.Epochs.Last().Epoch, 1)
	switch {
	case a.Gap > 0:
		return Lacks
	case continues && q.fromMaster(a) && !q.Own.Hole.Tail:
		return Retired
	case continues && !q.fromMaster(a):
		return Expired
	case q.fromMaster(a):
		return Overruled
	case asNew:
		return Ahead
	}
	return Lacks
}

// AssessGap judges a peer's description for a broker whose oldest segments are missing.
func (q Inquiry) AssessGap(a *wire.ReadLogResponse) Verdict {
	if q.fromMaster(a) && a.Min-a.Gap >= q.Own.First {
		return Retired
	}
	return Lacks
}

// maxPadding bounds the padding that a new master puts in front of its barrier.
const maxPadding = 4 << 10

// SharedEnd says up to where two logs hold the same records, from the offset that both
// describe. They do only if they have the same name and the same epoch there (R1).
func SharedEnd(own, peer *wire.ReadLogResponse, segment ha.LogOffset) (end ha.LogOffset, same bool) {
	if !SameName(own.Log, peer.Log) || own.Epoch != peer.Epoch || own.EpochStart != peer.EpochStart {
		return 0, false
	}
	if own.Epoch == 0 && own.EpochEnd != peer.EpochEnd { // RocketMQ wrote it, and only its end can be compared
		return 0, false
	}
	end = ha.MaxLogOffset
	for _, e := range [...]ha.LogOffset{own.EpochEnd, peer.EpochEnd} {
		if e != 0 && e%segment == 0 && own.EpochEnd != peer.EpochEnd {
			end = min(end, e-maxPadding) // padding counts to the old epoch, whose master may have a record there (P24)
		} else if e != 0 {
			end = min(end, e)
		}
	}
	return end, true
}
