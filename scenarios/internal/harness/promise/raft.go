package promise

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"

	"lockstep/checker"
	"lockstep/internal/varint"
	"lockstep/node"
	"lockstep/node/wire"
	"lockstep/scenarios/internal/harness/judge"
	"lockstep/scenarios/internal/harness/setup"
	"lockstep/sim"
	"lockstep/storage"
)

var _ = observe(func(w *Watch) sim.Observer { return &raftPromises{w: w} })

// raftPromises compares each vote and each acknowledged append, of controllers and of DLedger brokers,
// with what a power loss at that instant would leave.
type raftPromises struct {
	sim.Deaf
	w *Watch
}

// raftMessage is what the judge reads of an etcd-raft message.
type raftMessage struct{ kind, to, term, index, reject uint64 }

// Kinds of frames that carry Raft messages, and the types of those that promise something.
const (
	controllerFrame = 4
	dledgerFrame    = 18
	frameHead       = 5

	appendResponse = 4
	voteResponse   = 6
)

// parseRaft reads the varint fields of the protocol buffer in a frame.
func parseRaft(body []byte) (m raftMessage) {
	if len(body) < frameHead || (body[0] != controllerFrame && body[0] != dledgerFrame) {
		return m
	}
	r := varint.Reader{Rest: body[frameHead:]}
	if body[0] == dledgerFrame { // term, index and offset precede the message
		for range 3 {
			r.Uint(math.MaxUint64)
		}
		r = varint.Reader{Rest: r.Bytes(math.MaxInt32)}
	}
	var field [16]uint64
	for len(r.Rest) > 0 && r.Err == nil {
		tag := r.Uint(math.MaxUint32)
		if tag&7 != 0 { // no varint
			r.Bytes(math.MaxInt32)
			continue
		}
		value := r.Uint(math.MaxUint64)
		if number := tag >> 3; number < uint64(len(field)) {
			field[number] = value
		}
	}
	return raftMessage{kind: field[1], to: field[2], term: field[4], index: field[6], reject: field[10]}
}

// OnSend checks a response as it leaves.
func (p *raftPromises) OnSend(from string, _ node.SessionID, f *wire.Frame) {
	if f.Link != wire.Raft {
		return
	}
	m := parseRaft(f.Body)
	if m.reject != 0 || (m.kind != appendResponse && m.kind != voteResponse) {
		return
	}
	var term, vote uint64
	var holds bool
	if setup.IsBroker(from) {
		term, vote, holds = p.dledgerMember(from, storage.RaftIndex(m.index), m.term)
	} else if stored, ok := p.w.raftStore(from); ok {
		term, vote, holds = stored.Hard.Term, stored.Hard.Vote, stored.LastIndex() >= m.index
	} else {
		return
	}
	durable := (m.kind == voteResponse && vote == m.to) || (m.kind == appendResponse && holds)
	switch {
	case term > m.term: // a later term has replaced what it promised
	case term == m.term && durable:
		p.w.judge.Marks["promise kept: Raft"]++
		if m.kind == appendResponse {
			p.w.raftAcks[from] = raftAck{term: m.term, index: m.index, losses: judge.Losses(p.w.truth.Truth, from)}
		}
	case !p.w.nodes.Disk(from).Sound():
		p.w.excuse(checker.DamagedVoter, "%s in term %d", from, m.term)
	case m.kind == voteResponse:
		p.w.fail("vote-not-durable", "%s votes for member %d in term %d; its disk holds the vote %d of term %d", from, m.to, m.term, vote, term)
	default:
		p.w.fail("append-not-durable", "%s acknowledges entry %d in term %d; its disk holds term %d, and the entry: %v", from, m.index, m.term, term, holds)
	}
}

var voteFile = regexp.MustCompile(`\nterm=(\d+)\nfor=(\d+)\n`)

// lastDurableTerm is the term of the last entry that a power loss would leave, from an index on, or 0.
// durable returns an entry's trailer, or nil if a power loss may take it.
func lastDurableTerm(from storage.RaftIndex, durable func(storage.RaftIndex) []byte) (term uint64) {
	for index := from; ; index++ {
		rec, reason := storage.DecodeRecord(durable(index))
		if reason != "" {
			return term
		}
		if e, err := storage.DecodeTrailer(&rec); err == nil {
			term = uint64(e.Term)
		}
	}
}

func (l *Log) durableTrailer(index storage.RaftIndex) []byte {
	if at, known := l.trailers[index]; known {
		if trailer := l.raw(at); trailer != nil && l.truth.DurableIs(l.group, l.id, at, trailer) {
			return trailer
		}
	}
	return nil
}

// dledgerMember reads a broker's durable vote, and whether it holds an entry durably. It looks at the log's terms only if
// the vote's is below the wanted one.
func (p *raftPromises) dledgerMember(name string, index storage.RaftIndex, wanted uint64) (term, vote uint64, holds bool) {
	disk := p.w.nodes.Disk(name)
	size, _ := disk.DurableSize(storage.NameRaftVote)
	raw, _ := disk.DurableAt(storage.NameRaftVote, 0, int(size))
	if m := voteFile.FindSubmatch(raw); m != nil {
		term, _ = strconv.ParseUint(string(m[1]), 10, 64) // digits
		vote, _ = strconv.ParseUint(string(m[2]), 10, 64)
	}
	log := p.w.Log(name)
	if at, known := log.trailers[index]; known {
		trailer := log.raw(at)
		holds = trailer == nil || p.w.truth.DurableIs(log.group, log.id, at, trailer) // nil: it has expired
		if holds && term < wanted {
			// A start takes the term of its last entry, with no vote, if the file is behind.
			if last := lastDurableTerm(index, log.durableTrailer); last > term {
				return last, 0, true
			}
		}
		return term, vote, holds
	}
	// A log that begins later has no trailer of the entries before it.
	expired := log.first > 0 && !slices.ContainsFunc(slices.Sorted(maps.Keys(log.trailers)), func(i storage.RaftIndex) bool { return i < index })
	return term, vote, index == 0 || expired
}
