package raftnode

import (
	"errors"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// The waits of a restarted member, in election time-outs since its start.
const (
	// reportWait is how long it waits for a peer that has not reported.
	reportWait = 2
	// objectionWait is how long it prefers a connected peer that is ahead. The wait is bounded,
	// because that peer may be unable to win.
	objectionWait = 6
)

// Position names a log entry.
type Position struct{ Term, Index uint64 }

// Before reports whether a log that ends at p is less up to date than one that ends at q.
func (p Position) Before(q Position) bool {
	return p.Term < q.Term || p.Term == q.Term && p.Index < q.Index
}

// Report is what a peer has said of itself after this member started.
type Report struct {
	Term uint64
	Last Position
}

// Loss is the proof that a store has forgotten what its member promised.
type Loss uint8

// The proofs. A crash leads to none of them.
const (
	NoLoss Loss = iota
	// Superseded: a peer knows that a newer store has taken this one's place.
	Superseded
	// RolledBack: the leader holds an acknowledgement of an entry that this log lacks.
	RolledBack
)

// Verdict says whether Raft may see a message.
type Verdict uint8

// The verdicts, from the best to the worst.
const (
	// Safe: nothing that the store may have forgotten can matter.
	Safe Verdict = iota
	// Blind: the member takes part because a wait has run out. That is safe unless its store was rolled back.
	Blind
	// Refused: the message is dropped. Raft repeats it.
	Refused
)

// witness is what one peer has reported.
type witness struct {
	id uint64
	// report holds the lowest term and log end that the peer has named, if heard. Each report covers
	// what was committed before this member started, and the lowest does not move away under load.
	report Report
	heard  bool
	// floor is the peer's lowest report too, or what the store had noted in its place, if bounded.
	floor   Position
	bounded bool
}

// Guard answers "may this store vote?" (R8). Raft assumes that a member never forgets a vote or an
// acknowledged entry, and a disk that is wiped, replaced or rolled back breaks that. Whatever the member
// had promised, it promised to one of its peers, so their reports bound what it may have forgotten.
//
// A store is in one of three states:
//
//   - Restarted. Nothing shows a loss, but a rollback leaves no trace. For a bounded time the member
//     supports nobody who is behind a peer's report. Every start begins here.
//   - Recovering. The store is new or damaged, or a loss was proven. The member votes only for a log
//     that reaches every peer's report, however long that takes, and does not campaign.
//   - Lost. There is a proof of a loss, and the member takes no part until its owner begins a recovery.
type Guard struct {
	electionTicks int
	connected     func(peer uint64) bool

	witnesses  []witness
	ticks      int  // since the start, up to the longest wait
	trusted    bool // the state Restarted is over
	recovering bool
	loss       Loss
	// claim is the highest commit index in a heartbeat of claim.Term. A leader sends no higher one than
	// its receiver has acknowledged in that term.
	claim Position
}

// NewGuard returns the guard of a member that has just started.
func NewGuard(electionTicks int, connected func(peer uint64) bool) *Guard {
	return &Guard{electionTicks: electionTicks, connected: connected}
}

// SetPeers names the other voters, and keeps the reports of those that stay.
func (g *Guard) SetPeers(ids []uint64) {
	g.witnesses = slices.DeleteFunc(g.witnesses, func(w witness) bool { return !slices.Contains(ids, w.id) })
	for _, id := range ids {
		if g.witness(id) == nil {
			g.witnesses = append(g.witnesses, witness{id: id})
		}
	}
}

func (g *Guard) witness(id uint64) *witness {
	for i := range g.witnesses {
		if g.witnesses[i].id == id {
			return &g.witnesses[i]
		}
	}
	return nil
}

// Tick counts one of Raft's ticks.
func (g *Guard) Tick() { g.ticks = min(g.ticks+1, objectionWait*g.electionTicks) }

// Hear records a peer's report.
func (g *Guard) Hear(peer uint64, r Report) {
	w := g.witness(peer)
	if w == nil {
		return
	}
	if !w.heard {
		w.report, w.heard = r, true
	}
	w.report.Term = min(w.report.Term, r.Term)
	if r.Last.Before(w.report.Last) {
		w.report.Last = r.Last
	}
	if !w.bounded || r.Last.Before(w.floor) {
		w.floor, w.bounded = r.Last, true
	}
}

// Precedes reports whether every peer has reported a log that ends before an entry. That entry was
// then committed after this member started.
func (g *Guard) Precedes(entry Position) bool {
	return !slices.ContainsFunc(g.witnesses, func(w witness) bool { return !w.heard || !w.report.Last.Before(entry) })
}

// ExcuseUnheard awaits no report of the peers that have sent none, because nothing was promised to them.
func (g *Guard) ExcuseUnheard() {
	for i := range g.witnesses {
		g.witnesses[i].heard = true
	}
}

// Trust ends the state Restarted.
func (g *Guard) Trust() { g.trusted = true }

// Supersede records that a peer knows a newer store of this member.
func (g *Guard) Supersede() { g.loss = Superseded }

// Loss is the proof that has cost this store its vote, or NoLoss.
func (g *Guard) Loss() Loss { return g.loss }

// Recover begins a recovery. It needs a new report from every peer.
func (g *Guard) Recover() {
	g.recovering, g.loss, g.claim = true, NoLoss, Position{}
	for i := range g.witnesses {
		g.witnesses[i].floor, g.witnesses[i].bounded = Position{}, false
	}
}

// RecoverTo begins a recovery of a store that has promised nothing beyond floor, so no report is awaited.
// A higher report stays in the floor, because the store may have been rolled back without a proof.
func (g *Guard) RecoverTo(floor Position) {
	g.recovering = true
	for i := range g.witnesses {
		w := &g.witnesses[i]
		if !w.bounded || w.floor.Before(floor) {
			w.floor, w.bounded = floor, true
		}
	}
}

// LowerFloor gives up the part of a recovery's floor that lies beyond an entry.
func (g *Guard) LowerFloor(to Position) {
	for i := range g.witnesses {
		if w := &g.witnesses[i]; to.Before(w.floor) {
			w.floor = to
		}
	}
}

// Recovered ends a recovery: the durable log has reached the floor.
func (g *Guard) Recovered() { g.recovering = false }

// Awaits reports whether a recovery lacks a peer's report.
func (g *Guard) Awaits(peer uint64) bool { return !g.witness(peer).bounded }

// Floor is the log that a recovering member must reach. It is known once no report is awaited.
func (g *Guard) Floor() (floor Position, known bool) {
	known = true
	for _, w := range g.witnesses {
		known = known && w.bounded
		if floor.Before(w.floor) {
			floor = w.floor
		}
	}
	return floor, known
}

// Admit judges a peer's message. own is the end of this member's log.
func (g *Guard) Admit(m *pb.Message, own Position) Verdict {
	theirs := Position{m.GetLogTerm(), m.GetIndex()}
	switch kind := m.GetType(); {
	case g.loss != NoLoss:
		return Refused
	case kind == pb.MsgPreVote: // it binds nobody, so its term does not matter
		return g.vote(func(r Report) bool { return theirs.Before(r.Last) }, theirs)
	case kind == pb.MsgVote:
		return g.vote(outranks(m.GetTerm(), theirs), theirs)
	case kind == pb.MsgPreVoteResp && !m.GetReject(): // with it, this member would vote for itself
		return g.campaign(m.GetTerm(), own)
	case kind == pb.MsgTimeoutNow:
		return g.campaign(m.GetTerm()+1, own)
	case FromLeader(kind): // the member may have voted for this leader's successor
		return g.afterRestart(func(r Report) bool { return r.Term > m.GetTerm() })
	}
	return Safe
}

// outranks tests for a report that speaks against a candidate: it has a better log, or shows that this
// member may have voted in that term already.
func outranks(term uint64, last Position) func(Report) bool {
	return func(r Report) bool { return last.Before(r.Last) || r.Term >= term }
}

func (g *Guard) campaign(term uint64, own Position) Verdict {
	if g.recovering {
		return Refused
	}
	return g.afterRestart(outranks(term, own))
}

func (g *Guard) vote(objects func(Report) bool, candidate Position) Verdict {
	floor, known := g.Floor()
	if g.recovering && (!known || candidate.Before(floor)) {
		return Refused
	}
	return g.afterRestart(objects)
}

// afterRestart is the worst verdict of any peer in the state Restarted.
func (g *Guard) afterRestart(objects func(Report) bool) Verdict {
	verdict := Safe
	for _, w := range g.witnesses {
		agrees := w.heard && !objects(w.report)
		if g.trusted || agrees {
			continue
		}
		wait := reportWait
		if w.heard && g.connected(w.id) {
			wait = objectionWait
		}
		if g.ticks < wait*g.electionTicks {
			return Refused
		}
		verdict = Blind
	}
	return verdict
}

// Audit compares a message of the present leader with what the log holds, and returns the loss that is
// proven by now. A recovering store is known to lack entries.
func (g *Guard) Audit(m *pb.Message, log raft.Storage) Loss {
	if m.GetTerm() > g.claim.Term {
		g.claim = Position{Term: m.GetTerm()}
	}
	if m.GetType() == pb.MsgHeartbeat && m.GetTerm() == g.claim.Term {
		g.claim.Index = max(g.claim.Index, m.GetCommit())
	}
	if g.loss == NoLoss && !g.recovering && m.GetTerm() == g.claim.Term && g.disproves(m, log) {
		g.loss = RolledBack
	}
	return g.loss
}

// disproves reports whether the log lacks an entry that the leader holds an acknowledgement of.
func (g *Guard) disproves(m *pb.Message, log raft.Storage) bool {
	_, err := log.Term(g.claim.Index)
	if errors.Is(err, raft.ErrUnavailable) {
		return true
	}
	return slices.ContainsFunc(Named(m), func(theirs Position) bool {
		term, err := log.Term(theirs.Index)
		return theirs.Index <= g.claim.Index && err == nil && term != theirs.Term
	})
}

// Claimed is the index up to which the leader of a term holds this member's acknowledgement, as far as it has said.
func (g *Guard) Claimed(term uint64) uint64 {
	if term != g.claim.Term {
		return 0
	}
	return g.claim.Index
}

// Named lists the entries of the leader's log whose terms a message names. A heartbeat names none: its
// commit index has no term, and may be believed only as far as an append of the same term has matched.
func Named(m *pb.Message) []Position {
	if m.GetType() == pb.MsgSnap {
		at := m.GetSnapshot().GetMetadata()
		return []Position{{at.GetTerm(), at.GetIndex()}}
	}
	if m.GetType() != pb.MsgApp {
		return nil
	}
	named := append(make([]Position, 0, 1+len(m.GetEntries())), Position{m.GetLogTerm(), m.GetIndex()})
	for _, e := range m.GetEntries() {
		named = append(named, Position{e.GetTerm(), e.GetIndex()})
	}
	return named
}
