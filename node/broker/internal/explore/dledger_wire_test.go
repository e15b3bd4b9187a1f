package explore

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/internal/search"
	"lockstep/internal/varint"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
	"lockstep/storage"
)

// The peers speak the frames and write the records of package dledger, whose formats are released.

const (
	frameHello = 16 + iota
	frameWelcome
	frameRaft
)

const (
	protocolVersion                   = 1
	fit                               = 2
	logName         storage.RaftLogID = 7
)

// status is the part of a hello or welcome that varies.
type status struct {
	settings    string
	id          ha.BrokerID
	term        ha.MasterEpoch
	last        raftnode.Position
	end         ha.LogOffset
	generations storage.RaftGenerations
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, n)
	}
	return b
}

func (s status) frame(kind byte) wire.Frame {
	b := appendNumbers(nil, protocolVersion, uint64(s.id), 0, uint64(feature.Supported), uint64(s.term),
		s.last.Term, s.last.Index, uint64(s.end), fit, uint64(len(s.settings)))
	b = append(b, s.settings...)
	for _, generation := range s.generations {
		b = appendNumbers(b, uint64(generation))
	}
	return raftnode.Frame(kind, b)
}

func decodeStatus(payload []byte) (s status) {
	r := varint.Reader{Rest: payload}
	var numbers [9]uint64 // as in frame
	for i := range numbers {
		numbers[i] = r.Uint(math.MaxUint64)
	}
	s.last, s.settings = raftnode.Position{Term: numbers[5], Index: numbers[6]}, string(r.Bytes(wire.MaxFrameBytes))
	for i := range s.generations {
		s.generations[i] = uint32(r.Uint(math.MaxUint32))
	}
	must(r.Err)
	return s
}

// envelope wraps a message of Raft, and the records of its entries, which lie at an offset.
func envelope(m *pb.Message, offset ha.LogOffset, records []byte) wire.Frame {
	message := raftnode.Encode(nil, m)
	head := appendNumbers(nil, m.GetTerm(), 0, uint64(offset), uint64(len(message)))
	return raftnode.Frame(frameRaft, slices.Concat(head, message, records))
}

func decodeEnvelope(payload []byte, to ha.BrokerID) (m *pb.Message, entries raftLog) {
	r := varint.Reader{Rest: payload}
	r.Uint(math.MaxUint64) // the term
	r.Uint(math.MaxUint64) // the entry to fetch up to
	at := ha.LogOffset(r.Uint(math.MaxInt64))
	m, err := raftnode.Decode(r.Bytes(wire.MaxFrameBytes), uint64(member), uint64(to))
	must(err)
	var open []byte
	for rest := r.Rest; len(rest) > 0; {
		size := binary.BigEndian.Uint32(rest)
		record, bad := storage.DecodeRecord(rest[:size])
		search.Require(bad == "", "the member sends a bad record: %s", bad)
		open = append(open, rest[:size]...)
		if string(record.Topic) == storage.RaftTopic {
			record.Physical = at
			e, err := storage.DecodeTrailer(&record)
			must(err)
			entries, open = append(entries, raftEntry{e, string(open)}), nil
		}
		at, rest = at+ha.LogOffset(size), rest[size:]
	}
	return m, entries
}

// raftLog is a log, or a part of one. It is never changed in place.
type raftLog []raftEntry

type raftEntry struct {
	storage.RaftEntry
	records string
}

func (l raftLog) lastEntry() (e storage.RaftEntry) {
	if len(l) > 0 {
		e = l[len(l)-1].RaftEntry
	}
	return e
}

func (l raftLog) last() raftnode.Position { return positionOf(l.lastEntry()) }
func (l raftLog) end() ha.LogOffset       { return l.lastEntry().End }

func (l raftLog) records() (b []byte) {
	for _, e := range l {
		b = append(b, e.records...)
	}
	return b
}

func (l raftLog) epochs() (list ha.Epochs) {
	for _, e := range l {
		if e.Term != list.Last().Epoch {
			list = append(list, ha.EpochStart{Epoch: e.Term, Start: e.TermStart})
		}
	}
	return list
}

// with returns the log with a further entry of a leader. The first one of a term has its barrier record.
func (l raftLog) with(t ha.MasterEpoch, leader ha.BrokerID) raftLog {
	prev := l.lastEntry()
	e := storage.RaftEntry{Index: prev.Index + 1, Term: t, TermStart: prev.TermStart, Log: logName, Level: feature.Supported}
	var records []byte
	add := func(topic string, queueOffset int, body []byte) {
		record, err := storage.PrepareRecord(nil, &storage.Draft{Topic: topic, QueueID: storage.MetaQueue, Body: body, PropCRC: true})
		must(err)
		placed := make([]byte, record.Size())
		record.Place(placed, int64(queueOffset), prev.End+ha.LogOffset(len(records)), wallMillis)
		records = append(records, placed...)
	}
	if t != prev.Term {
		e.TermStart = prev.End
		store := ha.StoreID(fmt.Sprintf("%032x", int(leader)))
		barrier := storage.Barrier{Epoch: t, Master: leader, Boot: 1, Store: store, Start: prev.End, Clean: true, Recent: l.epochs()}
		add(storage.BarrierTopic, len(l.epochs()), storage.EncodeBarrier(barrier))
	}
	add(storage.RaftTopic, len(l), storage.EncodeTrailer(e))
	e.End = prev.End + ha.LogOffset(len(records))
	return append(slices.Clip(l), raftEntry{e, string(records)})
}
