package consensus

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"

	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/env"
	"lockstep/node/wire"
)

// read is a request whose answer must reflect everything committed before it
// arrived. It waits for a read-index round begun after its arrival and for the state
// to cover that index.
type read struct {
	*env.Request
	at      node.Time // when it arrived
	round   uint64    // the round that serves it, 0 while none has begun
	serve   func(node.Now)
	expired func(node.Now) // nil answers with an error
}

// round is one read-index round: raft asks a quorum whether this node still leads.
// All requests that arrived before it began share it.
type round struct {
	id    uint64
	index uint64 // 0 until the quorum answered
}

// QueueRead calls serve after a barrier, or expired if none comes in time. expired may be nil.
func (rf *Raft) QueueRead(now node.Now, r *env.Request, serve, expired func(node.Now)) {
	if len(rf.reads) >= config.MaxReads {
		rf.env.Reply(r.Session, r.Frame, env.Answer{Code: wire.CodeSystemBusy, Remark: "too many requests wait for a read barrier; nothing was done"})
		return
	}
	rf.reads = append(rf.reads, &read{Request: r, at: now.Mono, serve: serve, expired: expired})
}

// SettleReads begins a round for the requests that have none, one at a time so that
// what arrives meanwhile shares the next, and answers those whose round is over.
func (rf *Raft) SettleReads(now node.Now) (acted bool) {
	if len(rf.reads) > 0 && rf.reads[len(rf.reads)-1].round == 0 && len(rf.rounds) == 0 {
		rf.roundSeq++
		for _, r := range rf.reads {
			if r.round == 0 {
				r.round = rf.roundSeq
			}
		}
		rf.rounds = append(rf.rounds, round{id: rf.roundSeq})
		rf.rn.ReadIndex(binary.BigEndian.AppendUint64(nil, rf.roundSeq))
		acted = true
	}
	if len(rf.rounds) == 0 || rf.rounds[0].index == 0 || rf.Applied < rf.rounds[0].index || !rf.Ready() {
		return acted
	}
	done := rf.rounds[0].id
	rf.rounds = slices.Delete(rf.rounds, 0, 1)
	served := rf.reads
	n := slices.IndexFunc(served, func(r *read) bool { return r.round != done })
	if n < 0 {
		n = len(served)
	}
	rf.reads = slices.Clone(served[n:])
	for _, r := range served[:n] {
		r.serve(now)
	}
	return true
}

// barrierReached records a round's index.
func (rf *Raft) barrierReached(rs raft.ReadState) {
	if len(rs.RequestCtx) != 8 {
		return
	}
	id := binary.BigEndian.Uint64(rs.RequestCtx)
	for i := range rf.rounds {
		if rf.rounds[i].id == id {
			rf.rounds[i].index = max(rs.Index, 1)
		}
	}
}

// expireReads answers requests that got no barrier in time: nothing was done.
func (rf *Raft) expireReads(now node.Now) {
	for len(rf.reads) > 0 && now.Mono >= rf.reads[0].at.Add(rf.o.RequestTimeout) {
		r := rf.reads[0]
		rf.reads = slices.Delete(rf.reads, 0, 1)
		if r.expired != nil {
			r.expired(now)
			continue
		}
		const remark = "no quorum of controllers confirmed this leader in time; nothing was changed"
		rf.env.Reply(r.Session, r.Frame, env.Answer{Code: wire.CodeSystemError, Remark: remark})
	}
}
