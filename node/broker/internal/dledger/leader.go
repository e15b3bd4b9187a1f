package dledger

import (
	"cmp"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/internal/raftnode"
	"lockstep/storage"
)

// maxPushBytes bounds the records in one append message. Followers fetch a larger entry in chunks.
const maxPushBytes = 8 << 20

// progress is what a leader knows of a follower, beside Raft's own tracking.
type progress struct {
	match   index  // acknowledged, as of the last tick
	fetchTo index  // the follower has to fetch what it lacks up to here
	probe   bool   // the next append is sent even if it is empty
	read    uint64 // outstanding OpRead for its fetch
	goal    index  // it has caught up once it acknowledges this entry
	goalSet node.Time
	inSync  bool
}

// Propose closes the records appended since the last entry into a new one. While the
// disk is busy they accumulate, which is the group commit.
func (m *Member) Propose() {
	open := m.log.End() - m.window.last().End
	if !m.role.Master() || open == 0 || m.log.Writing() && open < ha.LogOffset(m.o.HATransferBatchSize) {
		return
	}
	if m.raft.Propose(nil) == nil { // refused only during a leadership transfer
		m.drain()
		m.env.Turns++ // the trailer may have made a metadata checkpoint due
	}
}

// appendTrailer ends the open entry.
func (m *Member) appendTrailer() {
	prev := m.window.last()
	e := entry{Index: prev.Index + 1, Term: m.term(), TermStart: m.role.Start(), Log: cmp.Or(prev.Log, storage.RaftLogID(m.store.ID().Nonce|1)), Level: feature.Supported}
	for _, p := range m.peers {
		e.Level = min(e.Level, max(prev.Level, p.status.level))
	}
	at := m.log.Append(m.env.Now, m.systemRecord(storage.RaftTopic, storage.EncodeTrailer(e)))
	invariant.That(index(at.QueueOffset) == prev.Index, "entry %d has its trailer at queue offset %d", e.Index, at.QueueOffset)
	e.End = at.End
	m.window.entries = append(m.window.entries, e)
}

func (m *Member) systemRecord(topic string, body []byte) commitlog.Placement {
	r, err := storage.PrepareRecord(nil, &storage.Draft{
		Topic: topic, QueueID: storage.MetaQueue, BornMillis: m.env.Now.Wall, BornHost: m.env.StoreHost, StoreHost: m.env.StoreHost,
		Body: body, PropCRC: m.o.EnabledAppendPropCRC, MaxRecord: m.o.MaxRecordBytes(),
	})
	invariant.That(err == nil, "a system record has no stored form: %v", err)
	return commitlog.Placement{Topic: topic, Queue: storage.MetaQueue, Record: r, System: true}
}

// sendRaft sends a message to its peer, or tells Raft that it could not.
func (m *Member) sendRaft(msg *pb.Message) {
	switch p := m.peer(ha.BrokerID(msg.GetTo())); {
	case !p.up:
		m.raft.ReportSent(msg, false)
	case msg.GetType() == pb.MsgApp:
		m.push(p, msg)
	default:
		m.send(p, frameRaft, envelope{index: p.fetchTo, message: raftnode.Encode(nil, msg)})
	}
}

// push sends an append with the bytes of its entries. If they have left memory, the
// follower is told to fetch them.
func (m *Member) push(p *peer, msg *pb.Message) {
	prev, count := index(msg.GetIndex()), index(len(msg.GetEntries()))
	if count == 0 && !p.probe {
		return // the next append or heartbeat carries the commit index
	}
	p.probe = false
	from, to := m.window.at(prev).End, m.window.at(prev+count).End
	if count > 0 && (to-from > maxPushBytes || m.log.TailRun(from, 1) == nil) {
		p.fetchTo = max(p.fetchTo, prev+count)
		m.send(p, frameBehind, envelope{index: p.fetchTo})
		return
	}
	msg.Entries = nil // the follower reads them from the trailers
	body := envelope{offset: from, message: raftnode.Encode(nil, msg)}.body(int(to - from))
	for from < to {
		run := m.log.TailRun(from, int64(to-from))
		body, from = append(body, run...), from+ha.LogOffset(len(run))
	}
	m.env.Fx.Send(p.out, raftnode.Seal(frameRaft, body))
}

// tickFollowers finds out who has to fetch and who keeps up.
func (m *Member) tickFollowers() {
	m.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		p := m.peer(ha.BrokerID(id))
		if p == nil {
			return
		}
		// Raft never sends again what was acknowledged, even to a member that has lost it.
		p.match, p.fetchTo = index(pr.Match), max(p.fetchTo, index(pr.Match))
		if index(pr.Next) <= m.window.first().Index {
			p.fetchTo = m.window.last().Index
		}
		m.trackSync(p)
	})
}

// trackSync reports a follower that begins or ceases to keep up. Commits do not depend on it.
func (m *Member) trackSync(p *peer) {
	reached := p.match >= p.goal
	timely := m.env.Now.Mono.Sub(p.goalSet) < m.o.SlaveTimeout
	if reached {
		p.goal, p.goalSet = m.window.last().Index, m.env.Now.Mono
	}
	was := p.inSync
	p.inSync = m.reachable(p) && p.status.fitness != ineligible && timely && (was || reached)
	switch {
	case p.inSync && !was:
		m.env.Emit(event.Event{Kind: event.SlaveJoined, Broker: p.ID, Epoch: m.term(), Off: m.acknowledged(p)})
	case was && !p.inSync:
		m.env.Emit(event.Event{Kind: event.SlaveLeft, Broker: p.ID, Epoch: m.term(), Text: cmp.Or(p.problem, "it does not keep up")})
	}
}

// acknowledged is the end of a follower's log as far as the leader knows.
func (m *Member) acknowledged(p *peer) ha.LogOffset {
	if p.inSync && m.window.has(p.match) {
		return m.window.at(p.match).End
	}
	return min(p.status.end, m.log.End())
}

// SlaveNeeds reports whether a connected follower still needs bytes below off.
func (m *Member) SlaveNeeds(off ha.LogOffset) bool {
	return m.role.Master() && slices.ContainsFunc(m.peers, func(p *peer) bool { return m.reachable(p) && m.acknowledged(p) < off })
}
