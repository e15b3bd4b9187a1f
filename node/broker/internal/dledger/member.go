package dledger

import (
	"fmt"
	"slices"
	"time"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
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

// hungDisk is how long a leader's disk may keep it waiting before it falls silent.
const hungDisk = 30 * time.Second

// replica is the local log and its surroundings, shared by Member, follower and replicator.
type replica struct {
	o      *config.Options
	env    *env.Env
	role   *role.State
	log    *commitlog.Log
	store  *commitlog.Store
	id     ha.BrokerID
	window window
	guard  *raftnode.Guard
}

// Member is one broker's part in its Raft group.
type Member struct {
	replica
	services  Services
	preferred ha.BrokerID

	raft     *raftnode.Node // nil until recovery allows this member to take part
	leader   ha.BrokerID    // 0: unknown
	held     fifo.Queue[heldMessages]
	nextTick node.Time
	ledAt    node.Time // the last tick at which a leader was known
	// pledged: a recovery has the reports of all peers, and has taken its term and generation from them.
	pledged     bool
	holderTicks int // see awaitHolder

	stores      generations
	peers       peerSet
	follower    follower
	replicator  replicator
	waiters     fifo.Queue[replog.Waiter]
	handover    handover
	stall       stall
	stop        stopping
	wasWritable bool
	audit       *audit // nil unless the host audits this broker
}

// Connect sets what this part works with. It comes before any other call.
func (m *Member) Connect(o *config.Options, e *env.Env, r *role.State, log *commitlog.Log, store *commitlog.Store, s Services) {
	m.o, m.env, m.role, m.log, m.store, m.services = o, e, r, log, store, s
	m.guard = raftnode.NewGuard(electionTicks, func(id uint64) bool { return m.peers.byID(ha.BrokerID(id)).reachable() })
	m.peers = peerSet{o: o, env: e, window: &m.window, guard: m.guard, stores: &m.stores, ownStatus: m.status}
	m.follower = follower{replica: &m.replica, raft: m}
	m.replicator = replicator{replica: &m.replica, peers: &m.peers}
}

// Open takes over the recovered Raft state.
func (m *Member) Open(r *storage.RaftLog) error {
	members, err := m.o.DLedgerMembers()
	if err != nil {
		return err
	}
	m.id, m.preferred = m.o.DLedgerMember(m.o.DLegerSelfID).ID, m.o.DLedgerMember(m.o.PreferredLeaderID).ID
	m.peers.group = fmt.Sprintf("%s/%s, Raft group %s, segments of %d bytes", m.o.BrokerClusterName, m.o.BrokerName, m.o.RaftGroup(), m.o.MappedFileSizeCommitLog)
	m.peers.inbound = map[node.SessionID]*peer{}
	w := &m.window
	for _, p := range members {
		w.voters = append(w.voters, uint64(p.ID))
		if p.ID != m.id {
			m.peers.all = append(m.peers.all, &peer{DLedgerPeer: p})
		}
	}
	m.window.reset(r.Entries...)
	m.follower.recordEpochs(r.Entries)
	m.openVote(r.Vote)
	if term := w.last().Term; term > w.vote.Term { // the entries reached the disk before the vote file
		w.vote.Term, w.vote.For = term, 0
	}
	m.follower.cutTornEntry()
	return nil
}

// Settle moves Raft, the role and the confirm offset on, and answers producers.
func (m *Member) Settle() {
	if m.active() {
		m.follower.placePending()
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
	m.peers.tick()
	if slices.ContainsFunc(m.peers.all, func(p *peer) bool { return p.reachable() && p.status.strained }) {
		m.services.SendQueue.ExpectOverload()
	}
	m.guard.Tick()
	m.awaitHolder()
	if m.leader != 0 || m.ledAt == 0 {
		m.ledAt = m.env.Now.Mono
	}
	// An election does not time out on this member's own disk.
	savesVote := !m.role.Master() && m.store.Saving(commitlog.SaveVote)
	if m.raft == nil || savesVote {
		return
	}
	// No follower can catch up from a hung disk, so none may become fit for a hand-over. Without heartbeats they elect one.
	if m.role.Master() && max(m.log.Stuck(), m.env.DiskSilence()) > hungDisk {
		return
	}
	if m.silentForDamage() {
		return
	}
	m.raft.Tick()
	m.drain()
	if m.role.Master() {
		m.replicator.tick(m.raft)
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
		m.replicator.chunkRead(r)
	} else {
		m.stopDone(r)
	}
}

func (m *Member) status() status {
	return status{group: m.peers.group, id: m.id, log: m.window.at(m.window.confirmed).Log, level: feature.Supported,
		term: m.window.term(), last: positionOf(m.window.last()), end: m.log.Durable(), fitness: m.fitness(), generations: m.stores.durable,
		strained: m.services.SendQueue.Strained()}
}

// SessionUp records a connection, and reports whether it is still wanted.
func (m *Member) SessionUp(s node.SessionID) bool { return m.peers.sessionUp(s) }

// SessionDown records the end of a connection, or a dial that failed.
func (m *Member) SessionDown(s node.SessionID, reason string) { m.peers.sessionDown(s, reason) }

// Reachable counts the other members that answer.
func (m *Member) Reachable() int { return m.peers.countReachable() }

// Hurry tells the peers of a change in this member's fitness at the next tick.
func (m *Member) Hurry() { m.peers.hurry() }

func (m *Member) leaderID() ha.BrokerID { return m.leader }
