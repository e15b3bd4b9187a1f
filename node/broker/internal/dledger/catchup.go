package dledger

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/recovery"
	"lockstep/storage"
)

// fetch is a follower's catch-up on entries that the leader does not push. The
// follower asks for the log behind its matched entry and gives Raft the result as an append.
type fetch struct {
	heard   bool // a heartbeat of this term has set target
	target  index
	stated  index        // the leader's last entry before that heartbeat, if it was of this term
	partial batch        // records of an entry whose trailer has not come yet
	next    node.Time    // of the next request; a time-out while one is open
	asked   ha.LogOffset // in the last request
	// origin is the leader's first offset, once that has passed the matched entry. The leader has
	// then served its log from there up to served.
	origin, served ha.LogOffset
	// gap is the number of bytes that the leader misses in front of origin.
	gap ha.LogOffset
	// blocked says why this log may not start over at origin, and the remedy. Otherwise it is "".
	blocked string
}

// fetchOffset is the first byte that the follower lacks.
func (f *follower) fetchOffset() ha.LogOffset {
	start := f.window.at(f.matched).End
	if start < f.fetch.origin {
		return f.fetch.served
	}
	f.fetch.origin = 0
	if f.fetch.partial.start != start {
		f.fetch.partial = batch{start: start}
	}
	return f.fetch.partial.end()
}

// SettleFetch asks the leader for the next chunk.
func (m *Member) SettleFetch() {
	f, leader := &m.follower.fetch, m.peers.byID(m.leader)
	if m.follower.matched >= f.target && !m.window.unanchored() {
		f.partial, f.origin = batch{}, 0
	} else if leader != nil && m.raft != nil && m.active() && m.env.Now.Mono >= f.next && !m.follower.congested() {
		f.next = m.env.Now.Mono.Add(2 * m.o.DLegerElectionTimeout)
		f.asked = m.follower.fetchOffset()
		m.peers.send(leader, frameFetch, envelope{offset: f.asked})
	}
}

// serveFetch answers from memory, or starts a read.
func (r *replicator) serveFetch(p *peer, off ha.LogOffset) {
	p.fetchOffset = off
	p.chunks.resize(r.o, r.env.Now.Mono, off)
	switch run := r.cachedChunk(off, int(p.chunks.limit)); {
	case off < r.log.Min():
		r.peers.send(p, frameExpired, envelope{offset: r.log.Min(), index: index(r.log.Gap())})
	case run != nil:
		r.sendChunk(p, off, run)
	case p.read == 0 && off < r.log.Written():
		p.read = r.env.Disk(&storage.Op{Lane: storage.LaneRead, Kind: storage.OpRead, Gen: r.log.Generation(), Off: off,
			Max: int(p.chunks.limit)}, env.OwnerCatchup)
	}
}

// cachedChunk returns the whole records within limit bytes from off, at least one, or nil if they have left memory.
func (r *replicator) cachedChunk(off ha.LogOffset, limit int) (chunk []byte) {
	for {
		run := r.log.TailRun(off+ha.LogOffset(len(chunk)), math.MaxInt64)
		if len(run) < storage.BlankHeader {
			return chunk
		}
		// The offset is the follower's, so no record may begin there.
		size := min(max(int(binary.BigEndian.Uint32(run)), storage.BlankHeader), len(run))
		if chunk != nil && len(chunk)+size > limit {
			return chunk
		}
		chunk = append(chunk, run[:size]...)
	}
}

func (r *replicator) sendChunk(p *peer, off ha.LogOffset, records []byte) {
	end := off + ha.LogOffset(len(records))
	p.sentEnd = end
	p.chunks.last = sentChunk{start: off, end: end, at: r.env.Now.Mono, more: end < r.window.last().End}
	r.peers.send(p, frameChunk, envelope{index: r.window.commit, offset: off, records: records})
}

// mustFetch reports whether a follower fetches the entries after prev up to last, although they could be pushed.
// Fetches go at the link's pace. Raft would send the whole backlog at once, and repeat what a chunk carries.
func (r *replicator) mustFetch(p *peer, prev, last entry) bool {
	if r.fetching(p) {
		return r.paced(p) && (p.chunks.last.more || last.End <= p.sentEnd)
	}
	farBehind := !p.inSync && r.log.Confirm()-prev.End > thinLinkBytes(r.o.DLegerElectionTimeout)
	// A term's first entry is pushed, because it shows a follower that its committed log has forked (R4).
	return farBehind && prev.Term == last.Term
}

// paced reports whether a follower fetches over a link that has no room for anything else. One that carries
// the largest chunks in time gets appends too: it may be too long for one fetch at a time to keep up.
func (r *replicator) paced(p *peer) bool { return r.fetching(p) && p.chunks.limit < largestChunk(r.o) }

// fetching reports whether a chunk may be on its way to a follower.
func (r *replicator) fetching(p *peer) bool {
	return p.chunks.last.at != 0 && r.env.Now.Mono.Sub(p.chunks.last.at) < 2*r.o.DLegerElectionTimeout
}

// chunkRead sends what was read, if this member has been the leader since.
func (r *replicator) chunkRead(res *storage.Result) {
	for _, p := range r.peers.all {
		if p.read != res.Op.ID || !r.role.Master() {
			continue
		}
		p.read = 0
		if res.Err != nil {
			r.store.NoteDamage(res)
		} else {
			r.sendChunk(p, res.Op.Off, res.Bytes)
		}
	}
}

// receiveChunk appends the entries that a chunk completes.
func (f *follower) receiveChunk(e envelope) error {
	if e.offset != f.fetchOffset() || f.congested() {
		if e.offset == f.fetch.asked { // of no use, for example after an append, but the request is answered
			f.fetch.next = f.nextFetch(e)
		}
		return nil
	}
	chunk, err := parseBatch(e.offset, e.records)
	if err != nil {
		return err
	}
	f.fetch.next = f.nextFetch(e)
	if f.fetch.origin != 0 {
		f.fetch.served = chunk.end()
		newerTerm := len(chunk.entries) > 0 && chunk.entries[len(chunk.entries)-1].Term > f.window.last().Term
		f.planStartOver(len(e.records) > 0 && (chunk.end() >= f.log.End() || newerTerm))
		return nil
	}
	b := batch{f.fetch.partial.start, append(f.fetch.partial.bytes, e.records...), chunk.entries}
	b, f.fetch.partial = b.split(len(b.entries))
	if len(b.entries) == 0 {
		return nil
	}
	if f.window.unanchored() {
		var first batch
		first, b = b.split(1)
		if first.entries[0].Term > f.window.term() || !f.place(first) {
			f.cutTornEntry()
			return fmt.Errorf("the entry at %d is malformed", first.start)
		}
		f.window.reset(first.entries[0]) // retention cuts only into committed entries
		f.raft.startRaft()
	}
	prev := f.window.at(f.matched)
	return f.receiveAppend(&pb.Message{
		Type: pb.MsgApp.Enum(), From: new(uint64(f.raft.leaderID())), To: new(uint64(f.id)), Term: new(uint64(e.term)),
		Index: new(uint64(prev.Index)), LogTerm: new(uint64(prev.Term)), Commit: new(uint64(e.index)),
	}, b)
}

// nextFetch is when the throttle allows a request after this chunk.
func (f *follower) nextFetch(chunk envelope) node.Time {
	if rate := f.o.MaxHATransferByteInSecond; rate > 0 {
		return f.env.Now.Mono.Add(time.Duration(int64(len(chunk.records)) * int64(time.Second) / rate))
	}
	return f.env.Now.Mono
}

// receiveExpired learns that the leader's log begins behind the matched entry. This log may hold the
// only good copy of a later record, so it stays until the leader has served all that they can share (R9).
func (f *follower) receiveExpired(origin, gap ha.LogOffset) {
	segment := ha.LogOffset(f.o.MappedFileSizeCommitLog)
	// Retention and gaps take whole segments.
	malformed := origin%segment != 0 || gap%segment != 0 || gap > origin
	if f.rewriting() || origin <= f.fetchOffset() || malformed {
		return
	}
	f.fetch.origin, f.fetch.served, f.fetch.gap = origin, origin, gap
	f.planStartOver(false)
}

// planStartOver carries out the plan for a log that the leader's no longer continues.
func (f *follower) planStartOver(delivered bool) {
	leader := recovery.Log{First: f.fetch.origin, Gap: f.fetch.gap}
	plan := recovery.Decide(&recovery.Evidence{Stage: recovery.Joining, Mode: f.o.Mode, Own: f.log.Describe(),
		Join: recovery.Join{Master: leader, OutOfRange: true, Delivered: delivered}})
	f.fetch.blocked = ""
	switch plan.Action {
	case recovery.Move, recovery.StartOver:
		f.giveUpLog()
	case recovery.Sample:
		if f.fetch.served == f.fetch.origin {
			f.fetch.next = 0
		}
	default: // the next request asks for the matched entry again
		f.fetch.origin, f.fetch.blocked = 0, plan.Reason.String()+": "+plan.Reason.Remedy("")
	}
}

// giveUpLog lets the log begin anew at the leader's first offset.
func (f *follower) giveUpLog() {
	origin := f.fetch.origin
	if f.log.Min() < f.log.End() {
		f.env.Emit(event.Event{Kind: event.RebuildNeeded, Broker: f.id, Epoch: f.window.term(), Off: f.log.End(),
			Text: fmt.Sprintf("the leader's log begins at %d: discarding this log and copying the leader's", origin)})
	}
	f.raft.rememberLog()
	f.origin, f.gap, f.fetch.origin, f.fetch.next = origin, f.fetch.gap, 0, 0
}

// settleDiscard empties the log and moves it to the leader's first offset, after the vote
// file says that the store is no longer intact.
func (f *follower) settleDiscard() {
	switch {
	case f.log.Cutting() || f.log.Expiring() || f.store.Saving(commitlog.SaveVote):
	case f.log.Min() < f.log.End():
		f.log.WantDiscard()
	default:
		f.log.WantMove(f.origin, f.gap)
		f.window.reset(entry{End: f.origin})
		f.origin = 0
		f.raft.startRaft()
	}
}
