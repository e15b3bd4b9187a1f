package explore

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"lockstep/internal/ha"
	"lockstep/internal/search"
	"lockstep/node"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
	"lockstep/storage"
)

// peer is a modelled member. It keeps its term and its leadership until it takes a newer message,
// so whatever it sends may be arbitrarily late.
type peer struct {
	id    ha.BrokerID
	term  ha.MasterEpoch
	vote  ha.BrokerID
	log   raftLog
	leads bool
	// acked is how much of its log the member has acknowledged in this term.
	acked       storage.RaftIndex
	generations storage.RaftGenerations

	absent    bool
	dialledBy node.SessionID // the connection on which the member sends
	dialling  node.SessionID // the one on which this peer sends
	inbox     []request      // from the member, oldest first
}

// request is a candidate's request for a vote, or a leader's append.
type request struct {
	vote    bool
	term    ha.MasterEpoch
	prev    raftnode.Position // a candidate's last entry, or the one in front of the entries
	entries raftLog
}

func (g *raftGroup) peer(id ha.BrokerID) *peer { return &g.peers[id-member-1] }

// enter moves a peer to a newer term.
func (p *peer) enter(t ha.MasterEpoch) {
	if t > p.term {
		p.term, p.vote, p.leads, p.acked = t, 0, false, 0
	}
}

func (p *peer) standing() bool { return p.vote == p.id && !p.leads }

// wouldVote is Raft's rule for a vote.
func (p *peer) wouldVote(t ha.MasterEpoch, last raftnode.Position) bool {
	free := t > p.term || (t == p.term && p.vote == 0)
	return free && !last.Before(p.log.last())
}

func (g *raftGroup) peerSteps(l *stepList, p, other *peer) {
	if p.standing() && other.wouldVote(p.term, p.log.last()) {
		l.add(func() { g.votesFor(other, p) }, "member %d elects member %d in term %d", other.id, p.id, p.term)
	}
	if p.leads {
		l.addBounded(&g.left.entries, func() { p.log = p.log.with(p.term, p.id) }, "leader %d appends an entry", p.id)
		if other.term <= p.term && !slices.Equal(p.log, other.log) {
			l.add(func() { g.copyLog(p, other) }, "member %d copies the log of leader %d", other.id, p.id)
		}
	}
	if p.absent {
		return
	}
	if !p.leads {
		l.addBounded(&g.left.campaigns, func() { g.campaign(p) }, "member %d asks the member for its vote in term %d", p.id, p.term+1)
	}
	if p.leads && (int(p.acked) < len(p.log) || g.stores > 1 || g.rolledBack) {
		l.addBounded(&g.left.appends, func() { g.sendAppend(p) }, "leader %d sends the member its log up to entry %d", p.id, len(p.log))
	}
	if p.leads && int(p.acked) == len(p.log) {
		l.addBounded(&g.left.handOvers, func() { g.sendRaft(p, &pb.Message{Type: pb.MsgTimeoutNow.Enum()}, 0, nil) },
			"leader %d hands over to the member", p.id)
	}
	if len(p.inbox) > 0 {
		l.addBounded(&g.left.answers, func() { g.answerRequest(p) }, "member %d answers the member's %s", p.id, p.inbox[0].name())
	}
}

func (r request) name() string {
	if r.vote {
		return "request for a vote"
	}
	return "append"
}

// campaign asks as after a hand-over, which a follower answers even while it hears its leader.
func (g *raftGroup) campaign(p *peer) {
	p.enter(p.term + 1)
	p.vote = p.id
	last := p.log.last()
	g.sendRaft(p, &pb.Message{Type: pb.MsgVote.Enum(), LogTerm: &last.Term, Index: &last.Index, Context: []byte("CampaignTransfer")}, 0, nil)
}

func (g *raftGroup) votesFor(voter, candidate *peer) {
	voter.enter(candidate.term)
	voter.vote = candidate.id
	g.elect(candidate)
}

func (g *raftGroup) elect(p *peer) {
	g.noteLeader(p.term, p.id, p.log.last())
	p.leads, p.log = true, p.log.with(p.term, p.id)
}

func (g *raftGroup) copyLog(leader, follower *peer) {
	follower.enter(leader.term)
	follower.log = leader.log
	g.noteCommit(leader.log[len(leader.log)-1].RaftEntry)
}

// sendAppend sends all that the member lacks. Like Raft, it steps back until the logs match.
func (g *raftGroup) sendAppend(p *peer) {
	held := g.greetMember(p).last
	for n := min(len(p.log), int(held.Index)); n >= 0; n-- {
		prev := p.log[:n].last()
		if prev.Term > held.Term || (prev.Index == held.Index && prev != held) {
			continue
		}
		commit := uint64(g.terms[p.term].committed)
		m := &pb.Message{Type: pb.MsgApp.Enum(), LogTerm: &prev.Term, Index: &prev.Index, Commit: &commit}
		g.sendRaft(p, m, p.log[:n].end(), p.log[n:].records())
		if prev == held || g.greetMember(p).last == p.log.last() {
			return
		}
	}
}

func (g *raftGroup) answerRequest(p *peer) {
	r := p.inbox[0]
	p.inbox = slices.Clone(p.inbox[1:])
	if r.vote {
		g.noteVote(r.term, member)
		grants := p.wouldVote(r.term, r.prev)
		p.enter(r.term)
		if grants {
			p.vote = member
		}
		g.sendRaft(p, &pb.Message{Type: pb.MsgVoteResp.Enum(), Reject: new(!grants)}, 0, nil)
		return
	}
	p.enter(r.term)
	answer := &pb.Message{Type: pb.MsgAppResp.Enum(), Index: &r.prev.Index}
	n := int(r.prev.Index)
	if r.term < p.term || n > len(p.log) || p.log[:n].last() != r.prev {
		answer.Reject, answer.RejectHint = new(true), new(uint64(max(0, min(n-1, len(p.log)))))
	} else {
		sent := slices.Concat(p.log[:n], r.entries)
		if len(sent) > len(p.log) || !slices.Equal(sent, p.log[:len(sent)]) {
			p.log = sent
		}
		answer.Index = new(uint64(len(sent)))
		g.noteStored(p, sent)
	}
	g.sendRaft(p, answer, 0, nil)
}

// noteStored commits the member's entries that both peers have taken from it.
func (g *raftGroup) noteStored(p *peer, sent raftLog) {
	stored := &g.terms[p.term].stored
	stored[p.id-member-1] = max(stored[p.id-member-1], len(sent))
	if e := sent[:min(stored[0], stored[1], len(sent))].lastEntry(); e.Term == p.term {
		g.noteCommit(e)
	}
}

// peerReceives takes the member's votes and acknowledgements at once, and its requests in later steps.
func (g *raftGroup) peerReceives(p *peer, f *wire.Frame) {
	kind, payload, err := raftnode.Open(f)
	must(err)
	switch kind {
	case frameHello, frameWelcome:
		g.hearStatus(p, kind, decodeStatus(payload))
	case frameRaft:
		m, entries := decodeEnvelope(payload, p.id)
		g.takeRaft(p, m, entries)
	}
}

func (g *raftGroup) takeRaft(p *peer, m *pb.Message, entries raftLog) {
	t, prev := ha.MasterEpoch(m.GetTerm()), raftnode.Position{Term: m.GetLogTerm(), Index: m.GetIndex()}
	switch kind := m.GetType(); {
	case m.GetReject():
	case kind == pb.MsgVote:
		g.standsWith = prev
		p.inbox = append(p.inbox, request{vote: true, term: t, prev: prev})
	case kind == pb.MsgApp:
		p.inbox = append(p.inbox, request{term: t, prev: prev, entries: entries})
	case kind == pb.MsgVoteResp:
		g.reached[votes] = true
		g.noteVote(t, p.id)
		if p.term == t && p.standing() {
			g.elect(p)
		}
	case kind == pb.MsgAppResp && m.GetIndex() > 0:
		g.takeAcknowledgement(p, t, storage.RaftIndex(m.GetIndex()))
	}
}

func (g *raftGroup) takeAcknowledgement(p *peer, t ha.MasterEpoch, index storage.RaftIndex) {
	g.reached[acknowledges] = true
	search.Require(t >= g.promisedTerm, "the member acknowledges in term %d, after it has taken part in term %d", t, g.promisedTerm)
	g.promisedTerm = t
	if !p.leads || p.term != t {
		return
	}
	p.acked = max(p.acked, index)
	if e := p.log[index-1]; e.Term == t {
		g.notePromise(e.RaftEntry)
	}
}

// hearStatus notes the member's store, and answers its hello. The first one makes the peer connect too.
func (g *raftGroup) hearStatus(p *peer, kind byte, s status) {
	g.settings, g.lastStatus = s.settings, s
	p.generations[0] = max(p.generations[0], s.generations[0])
	if kind == frameWelcome {
		return
	}
	g.deliver(p.dialledBy, g.statusOf(p).frame(frameWelcome))
	if p.dialling == 0 {
		p.dialling = clientSession + node.SessionID(p.id)
		g.connect(p.dialling, wire.Raft)
	}
	g.deliver(p.dialling, g.statusOf(p).frame(frameHello))
}

// greetMember exchanges hellos, as the members do all the time, and returns what the member says of itself.
func (g *raftGroup) greetMember(p *peer) status {
	g.deliver(p.dialling, g.statusOf(p).frame(frameHello))
	g.settle()
	s := g.lastStatus
	g.deliver(p.dialledBy, g.statusOf(p).frame(frameWelcome))
	return s
}

func (g *raftGroup) greetAll() {
	for i := range g.peers {
		if p := &g.peers[i]; !p.absent {
			g.greetMember(p)
		}
	}
	g.settle()
}

func (g *raftGroup) statusOf(p *peer) status {
	return status{settings: g.settings, id: p.id, term: p.term, last: p.log.last(), end: p.log.end(), generations: p.generations}
}

func (g *raftGroup) sendRaft(p *peer, m *pb.Message, offset ha.LogOffset, records []byte) {
	g.restarted = false
	m.From, m.To, m.Term = new(uint64(p.id)), new(uint64(member)), new(uint64(p.term))
	g.deliver(p.dialling, envelope(m, offset, records))
}
