package dledger

import (
	"fmt"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/broker/internal/fifo"
	"lockstep/node/broker/internal/replog"
	"lockstep/node/broker/internal/role"
	"lockstep/node/internal/raftnode"
	"lockstep/storage"
)

// Raft's timers, in ticks. dLegerElectionTimeoutMillis sets the length of a tick.
const (
	electionTicks  = 10
	heartbeatTicks = 2
)

// Member is one broker's part in its Raft group.
type Member struct {
	o        *config.Options
	env      *env.Env
	role     *role.State
	log      *commitlog.Log
	store    *commitlog.Store
	services Services

	id, preferred ha.BrokerID
	group         string // see status.group
	peers         []*peer
	inbound       map[node.SessionID]*peer // nil until a hello is accepted; never ranged over

	raft      *raftnode.Node // nil until recovery allows this member to take part
	window    window
	leader    ha.BrokerID // 0: unknown
	confirmed index       // committed, and durable here
	held      fifo.Queue[heldMessages]
	nextTick  node.Time
	ledAt     node.Time // the last tick at which a leader was known

	follower    follower
	waiters     fifo.Queue[replog.Waiter]
	handover    handover
	stop        stopping
	electedAt   node.Time
	wasWritable bool
}

// Connect sets what this part works with. It comes before any other call.
func (m *Member) Connect(o *config.Options, e *env.Env, r *role.State, log *commitlog.Log, store *commitlog.Store, s Services) {
	m.o, m.env, m.role, m.log, m.store, m.services = o, e, r, log, store, s
}

// Open takes over the recovered Raft state.
func (m *Member) Open(r *storage.RaftLog) error {
	members, err := m.o.DLedgerMembers()
	if err != nil {
		return err
	}
	m.id, m.preferred = m.o.DLedgerMember(m.o.DLegerSelfID).ID, m.o.DLedgerMember(m.o.PreferredLeaderID).ID
	m.group = fmt.Sprintf("%s/%s, Raft group %s, segments of %d bytes", m.o.BrokerClusterName, m.o.BrokerName, m.o.RaftGroup(), m.o.MappedFileSizeCommitLog)
	m.inbound = map[node.SessionID]*peer{}
	w := &m.window
	for _, p := range members {
		w.voters = append(w.voters, uint64(p.ID))
		if p.ID != m.id {
			m.peers = append(m.peers, &peer{DLedgerPeer: p})
		}
	}
	m.resetWindow(r.Entries...)
	m.recordEpochs(r.Entries)
	w.vote = r.Vote
	w.vote.Intact = r.Vote.Intact && m.store.Claim() == ha.ClaimHolds
	if term := w.last().Term; term > w.vote.Term { // the entries reached the disk before the vote file
		w.vote.Term, w.vote.For = term, 0
	}
	m.cutTornEntry()
	return nil
}

// resetWindow starts the window at a committed entry.
func (m *Member) resetWindow(entries ...entry) {
	first := entries[0].Index
	m.window.entries, m.window.commit, m.confirmed = entries, first, first
}

// Settle moves Raft, the role and the confirm offset on, and answers producers.
func (m *Member) Settle() {
	if m.active() {
		m.placePending()
		m.settleRecovery()
		if m.env.Now.Mono >= m.nextTick {
			m.tick()
		}
		m.releaseHeld()
		m.settleConfirm()
		m.settleWaiters()
		m.settleHandover()
	}
	m.settleStop()
	m.log.SettleCut()
}

// active reports whether this member still takes part in the group.
func (m *Member) active() bool { return !m.store.Failed() && m.role.Stop() < role.StopDraining }

// tick drives every timer but the producers'. Ticks missed during a pause are dropped:
// they are no evidence that the others were silent.
func (m *Member) tick() {
	m.nextTick = m.env.Now.Mono.Add(m.o.DLegerElectionTimeout / electionTicks)
	m.tickPeers()
	if m.leader != 0 || m.ledAt == 0 {
		m.ledAt = m.env.Now.Mono
	}
	// An election does not time out on this member's own disk.
	if m.raft == nil || !m.role.Master() && m.store.Saving(commitlog.SaveVote) {
		return
	}
	m.raft.Tick()
	m.drain()
	if m.role.Master() {
		m.tickFollowers()
	}
}

// Deadline is the next tick, or the time-out of the oldest producer.
func (m *Member) Deadline() node.Time {
	switch {
	case !m.active():
		return node.Never
	case m.waiters.Len() > 0:
		return min(m.nextTick, m.waiters.Front().Deadline)
	}
	return m.nextTick
}

// DiskDone takes the result of a read for a follower, or of the clean-stop mark.
func (m *Member) DiskDone(r *storage.Result) {
	if env.OwnerOf(r) == env.OwnerCatchup {
		m.chunkRead(r)
	} else {
		m.stopDone(r)
	}
}

// Check runs the assertions.
func (m *Member) Check() {
	w := &m.window
	invariant.That(w.has(m.confirmed) && w.has(w.commit) && m.confirmed <= w.commit, "entries %d to %d, confirmed %d, committed %d", w.first().Index, w.last().Index, m.confirmed, w.commit)
	invariant.That(m.confirmed-w.first().Index <= keptEntries, "the window keeps %d confirmed entries", m.confirmed-w.first().Index)
	if m.active() && !m.rewriting() && !m.role.Master() {
		invariant.That(m.log.End() == w.last().End, "the log ends at %d, its last entry at %d", m.log.End(), w.last().End)
	}
}

func (m *Member) term() ha.MasterEpoch { return m.window.vote.Term }

func (m *Member) majority() int { return len(m.window.voters)/2 + 1 }
