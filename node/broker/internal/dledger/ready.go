package dledger

import (
	"fmt"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/node/broker/internal/commitlog"
	"lockstep/node/broker/internal/fifo"
	"lockstep/node/internal/raftnode"
	"lockstep/storage"
)

const (
	// maxInflight bounds the unacknowledged append messages to one follower.
	maxInflight = 64
	// maxHeld bounds a follower's answers that wait for a stuck disk. Raft repeats what is lost.
	maxHeld = 1024
)

// heldMessages leave once the vote is durable, and the log up to end.
type heldMessages struct {
	end      ha.LogOffset
	messages []*pb.Message
}

// startRaft starts Raft from the window, as a follower.
func (m *Member) startRaft() {
	var err error
	m.raft, err = raftnode.New(raft.Config{
		ID: uint64(m.id), ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks, Storage: &m.window, Applied: uint64(m.window.commit),
		MaxSizePerMsg: uint64(m.o.HATransferBatchSize), MaxInflightMsgs: maxInflight, MaxCommittedSizePerReady: math.MaxUint64,
	})
	invariant.That(err == nil, "raft does not start: %v", err)
	m.held, m.follower.matched = fifo.Queue[heldMessages]{}, m.window.commit
	if len(m.peers.all) == 0 && m.raft.Campaign() == nil {
		m.drain()
	}
}

// step gives Raft a peer's message. Raft ignores what it does not want by an error.
func (m *Member) step(msg *pb.Message) {
	if m.raft.Step(msg) == nil {
		m.drain()
	}
}

// drain performs everything that Raft asks for.
func (m *Member) drain() {
	for m.active() && m.raft.HasReady() {
		rd := m.raft.Ready()
		if hard := rd.HardState; !raft.IsEmptyHardState(hard) {
			if ha.MasterEpoch(hard.GetTerm()) != m.window.term() {
				m.follower.newTerm(m.window.commit)
			}
			vote := m.window.vote
			vote.Term, vote.For = ha.MasterEpoch(hard.GetTerm()), ha.BrokerID(hard.GetVote())
			m.saveVote(vote)
			m.window.commit = index(hard.GetCommit())
		}
		if rd.SoftState != nil {
			m.leader = ha.BrokerID(rd.Lead)
		}
		m.followRole()
		if m.role.Master() {
			for range rd.Entries {
				m.replicator.appendTrailer()
			}
		} else if len(rd.Entries) > 0 {
			m.follower.accept(index(rd.Entries[0].GetIndex()))
		}
		for _, msg := range rd.Messages {
			m.route(msg)
		}
	}
}

func (m *Member) route(msg *pb.Message) {
	switch msg.GetType() {
	case pb.MsgStorageAppend:
		// The window shows new entries at once. Only votes and acknowledgements wait for the disk.
		answers := msg.GetResponses()
		if n := len(answers) - 1; n >= 0 && answers[n].GetType() == pb.MsgStorageAppendResp {
			m.raft.Deliver(answers[n:], m.sendRaft)
			answers = answers[:n]
		}
		m.hold(answers...)
	case pb.MsgStorageApply:
		m.raft.Deliver(msg.GetResponses(), m.sendRaft)
	case pb.MsgPreVote, pb.MsgVote:
		m.hold(msg) // a winner then finds its own log and term durable
	default:
		m.sendRaft(msg)
	}
}

func (m *Member) hold(messages ...*pb.Message) {
	if !m.eligible() || m.yields() {
		messages = slices.DeleteFunc(messages, campaigns)
	}
	if len(messages) > 0 && (m.held.Len() < maxHeld || m.role.Master()) {
		m.held.Push(heldMessages{m.window.last().End, messages})
	}
}

func (m *Member) dropHeld() { m.held = fifo.Queue[heldMessages]{} }

// campaigns reports whether a message opens an election for its sender.
func campaigns(msg *pb.Message) bool {
	ownPreVote := msg.GetType() == pb.MsgPreVoteResp && msg.GetTo() == msg.GetFrom()
	return msg.GetType() == pb.MsgPreVote || ownPreVote
}

// releaseHeld delivers the messages whose promises are durable.
func (m *Member) releaseHeld() {
	for m.raft != nil && m.held.Len() > 0 && !m.follower.rewriting() && !m.store.Saving(commitlog.SaveVote) && m.held.Front().end <= m.log.Durable() {
		m.raft.Deliver(m.held.Pop().messages, m.sendRaft)
		m.drain()
	}
	m.held.Shrink()
}

func (m *Member) saveVote(v storage.RaftVote) {
	if m.audit != nil {
		m.auditVote(v)
	}
	if v != m.window.vote {
		m.window.vote = v
		m.store.Save(commitlog.SaveVote, storage.EncodeRaftVote(v))
	}
}

// receiveRaft checks a peer's message against this member's log and steps it.
func (m *Member) receiveRaft(p *peer, e envelope) error {
	msg, err := raftnode.Decode(e.message, uint64(p.ID), uint64(m.id))
	if err != nil {
		return err
	}
	if term := max(msg.GetTerm(), msg.GetLogTerm()); msg.GetTerm() == 0 || term > uint64(ha.MaxEpoch) {
		return fmt.Errorf("raft message %s of term %d: terms are 1 to %d", msg.GetType(), term, ha.MaxEpoch)
	}
	if m.stores.superseded(p) || m.guard.Admit(msg, positionOf(m.window.last()).raft()) == raftnode.Refused {
		return nil
	}
	wanted := true
	switch msg.GetType() {
	case pb.MsgApp:
		b, err := parseBatch(e.offset, e.records)
		if err != nil || m.contradicts(ha.MasterEpoch(msg.GetTerm()), b.entries) {
			return err
		}
		return m.follower.receiveAppend(msg, b)
	case pb.MsgHeartbeat:
		m.follower.receiveHeartbeat(msg, e.index, p.greetedWith)
		return nil
	case pb.MsgPreVote, pb.MsgVote:
	case pb.MsgTimeoutNow: // the leader may remember a longer log than this member has
		wanted = m.eligible() && !m.follower.rewriting() && m.follower.matched == m.window.last().Index
	case pb.MsgPreVoteResp, pb.MsgVoteResp:
		wanted = msg.GetReject() || m.eligible() && !m.follower.rewriting()
	case pb.MsgAppResp:
		// A member that rejects what it once acknowledged has to fetch it. Raft would repeat its probe without a pause.
		at := index(msg.GetIndex())
		wanted = at <= m.window.last().Index && (!msg.GetReject() || at > p.match)
		p.probe = p.probe || msg.GetReject()
	case pb.MsgHeartbeatResp:
		msg.Context, p.probe = nil, true
	default:
		return fmt.Errorf("raft message %s is not used between brokers", msg.GetType())
	}
	if wanted {
		m.step(msg)
	}
	return nil
}

// sendRaft sends a message to its peer, or tells Raft that it could not.
func (m *Member) sendRaft(msg *pb.Message) {
	if m.audit != nil {
		m.auditMessage(msg)
	}
	switch p := m.peers.byID(ha.BrokerID(msg.GetTo())); {
	case !p.up:
		m.raft.ReportSent(msg, false)
	case msg.GetType() == pb.MsgApp:
		m.replicator.push(p, msg)
	default:
		m.peers.send(p, frameRaft, envelope{index: p.fetchTo, message: raftnode.Encode(nil, msg)})
	}
}
