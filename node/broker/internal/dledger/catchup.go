package dledger

import (
	"fmt"
	"math"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/env"
	"lockstep/storage"
)

// chunkBatches is the size of one read for a fetch, in units of haTransferBatchSize.
const chunkBatches = 8

// fetch is a follower's catch-up on entries that the leader cannot push from memory. The
// follower asks for the log behind its matched entry and gives Raft the result as an append.
type fetch struct {
	target  index
	partial batch     // records of an entry whose trailer has not come yet
	next    node.Time // of the next request; a time-out while one is open
}

// unanchored reports a log that begins inside an entry and does not know its index yet.
func (m *Member) unanchored() bool { return m.window.last().Index == 0 && m.window.last().End > 0 }

// fetchOffset is the first byte that the follower lacks.
func (m *Member) fetchOffset() ha.LogOffset {
	f := &m.follower
	if start := m.window.at(f.matched).End; f.fetch.partial.start != start {
		f.fetch.partial = batch{start: start}
	}
	return f.fetch.partial.end()
}

// SettleFetch asks the leader for the next chunk.
func (m *Member) SettleFetch() {
	f, leader := &m.follower.fetch, m.peer(m.leader)
	if m.follower.matched >= f.target && !m.unanchored() {
		f.partial = batch{}
	} else if leader != nil && m.raft != nil && m.active() && m.env.Now.Mono >= f.next && !m.congested() {
		f.next = m.env.Now.Mono.Add(2 * m.o.DLegerElectionTimeout)
		m.send(leader, frameFetch, envelope{offset: m.fetchOffset()})
	}
}

// serveFetch answers from memory, or starts a read.
func (m *Member) serveFetch(p *peer, off ha.LogOffset) {
	switch run := m.log.TailRun(off, math.MaxInt64); {
	case off < m.log.Min():
		m.send(p, frameExpired, envelope{offset: m.log.Min()})
	case run != nil:
		m.send(p, frameChunk, envelope{index: m.window.commit, offset: off, records: run})
	case p.read == 0 && off < m.log.Written():
		p.read = m.env.Disk(&storage.Op{Lane: storage.LaneRead, Kind: storage.OpRead, Gen: m.log.Generation(), Off: off,
			Max: min(chunkBatches*m.o.HATransferBatchSize, maxPushBytes)}, env.OwnerCatchup)
	}
}

// chunkRead sends what was read, if this member has been the leader since.
func (m *Member) chunkRead(r *storage.Result) {
	for _, p := range m.peers {
		if p.read != r.Op.ID || !m.role.Master() {
			continue
		}
		p.read = 0
		if r.Err != nil {
			m.store.NoteDamage(r)
		} else {
			m.send(p, frameChunk, envelope{index: m.window.commit, offset: r.Op.Off, records: r.Bytes})
		}
	}
}

// receiveChunk appends the entries that a chunk completes.
func (m *Member) receiveChunk(e envelope) error {
	f := &m.follower.fetch
	if e.offset != m.fetchOffset() || m.congested() {
		return nil
	}
	chunk, err := parseBatch(e.offset, e.records)
	if err != nil {
		return err
	}
	f.next = m.env.Now.Mono
	if rate := m.o.MaxHATransferByteInSecond; rate > 0 {
		f.next = f.next.Add(time.Duration(int64(len(e.records)) * int64(time.Second) / rate))
	}
	b := batch{f.partial.start, append(f.partial.bytes, e.records...), chunk.entries}
	if b, f.partial = b.split(len(b.entries)); len(b.entries) == 0 {
		return nil
	}
	if m.unanchored() {
		var first batch
		if first, b = b.split(1); first.entries[0].Term > m.term() || !m.place(first) {
			m.cutTornEntry()
			return fmt.Errorf("the entry at %d is malformed", first.start)
		}
		m.resetWindow(first.entries[0]) // retention cuts only into committed entries
		m.startRaft()
	}
	prev := m.window.at(m.follower.matched)
	return m.receiveAppend(&pb.Message{
		Type: pb.MsgApp.Enum(), From: new(uint64(m.leader)), To: new(uint64(m.id)), Term: new(uint64(e.term)),
		Index: new(uint64(prev.Index)), LogTerm: new(uint64(prev.Term)), Commit: new(uint64(e.index)),
	}, b)
}

// receiveExpired gives up a log that the leader's retention has passed.
func (m *Member) receiveExpired(origin ha.LogOffset) {
	if m.rewriting() || origin <= m.fetchOffset() || int64(origin)%m.o.MappedFileSizeCommitLog != 0 {
		return
	}
	if m.log.Min() < m.log.End() {
		m.env.Emit(event.Event{Kind: event.RebuildNeeded, Broker: m.id, Epoch: m.term(), Off: m.log.End(),
			Text: fmt.Sprintf("the leader's log begins at %d: discarding this log and copying the leader's", origin)})
	}
	m.rememberLog()
	m.follower.origin, m.follower.fetch.next = origin, 0
}

// settleDiscard empties the log and moves it to the leader's first offset, after the vote
// file says that the store is no longer intact.
func (m *Member) settleDiscard() {
	switch f := &m.follower; {
	case m.log.Cutting() || m.log.Expiring() || m.store.Saving(commitlog.SaveVote):
	case m.log.Min() < m.log.End():
		m.log.WantCut(m.log.Min())
	default:
		m.log.WantOrigin(f.origin, "")
		m.resetWindow(entry{End: f.origin})
		f.origin = 0
		m.startRaft()
	}
}
