package dledger

import (
	"encoding/binary"
	"fmt"

	"lockstep/internal/ha"
	"lockstep/node/internal/raftnode"
	"lockstep/storage"
)

// maxTrailerBytes exceeds every trailer record, so that larger records need no decoding.
const maxTrailerBytes = 256

// batch is a run of whole records from the leader, with the entries that end in it.
type batch struct {
	start   ha.LogOffset
	bytes   []byte
	entries []entry
}

func (b *batch) end() ha.LogOffset { return b.start + ha.LogOffset(len(b.bytes)) }

// parseBatch finds the entries in log bytes that lie at start. Checksums are verified
// later, when the records enter the log.
func parseBatch(start ha.LogOffset, data []byte) (batch, error) {
	b := batch{start: start, bytes: data}
	for at := start; len(data) > 0; {
		size := 0
		if len(data) >= storage.BlankHeader {
			size = int(binary.BigEndian.Uint32(data))
		}
		if size < storage.BlankHeader || size > len(data) {
			return batch{}, fmt.Errorf("no whole record at %d", at)
		}
		if size <= maxTrailerBytes {
			if r, bad := storage.DecodeRecord(data[:size]); bad == "" && string(r.Topic) == storage.RaftTopic {
				r.Physical = at
				e, err := storage.DecodeTrailer(&r)
				if err != nil {
					return batch{}, err
				}
				b.entries = append(b.entries, e)
			}
		}
		at, data = at+ha.LogOffset(size), data[size:]
	}
	return b, nil
}

// follows checks that the entries continue a log that ends at prev, up to the leader's term.
func (b *batch) follows(prev position, term ha.MasterEpoch) error {
	start := b.start
	for _, e := range b.entries {
		termOutOfOrder := e.Term < prev.term || e.Term > term
		// A new term cannot begin inside the entry before it.
		claimsOlderBytes := e.Term > prev.term && e.TermStart < start
		if e.Index != prev.index+1 || termOutOfOrder || claimsOlderBytes {
			return fmt.Errorf("entry %d of term %d does not follow entry %d of term %d", e.Index, e.Term, prev.index, prev.term)
		}
		prev, start = positionOf(e), e.End
	}
	return nil
}

// split returns the first n entries and the rest.
func (b *batch) split(n int) (head, rest batch) {
	at := b.start
	if n > 0 {
		at = b.entries[n-1].End
	}
	return batch{b.start, b.bytes[:at-b.start], b.entries[:n]}, batch{at, b.bytes[at-b.start:], b.entries[n:]}
}

// position is the end of a log as Raft compares it in elections.
type position struct {
	term  ha.MasterEpoch
	index index
}

func positionOf(e entry) position { return position{e.Term, e.Index} }

func (p position) raft() raftnode.Position {
	return raftnode.Position{Term: uint64(p.term), Index: uint64(p.index)}
}
