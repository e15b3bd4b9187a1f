package controller

import (
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"lockstep/node"
	"lockstep/node/wire"
)

// Operators change the controllers one at a time. A new one is a learner until
// settleControllers promotes it, so adding never costs the quorum.

const (
	addRemedy     = "to add it, run lockstep admin controller add"
	removedRemedy = "was removed from its cluster: stop it; to use it again, empty controllerStorePath and run lockstep admin controller add"
)

// members are the controllers of the cluster with their addresses, as far as known.
func (c *Controller) members() (out []Peer) {
	if !c.state.reconfigured() {
		return c.o.Peers
	}
	for _, v := range c.state.Voters {
		if v.Node == c.o.SelfID {
			out = append(out, c.self)
		} else if p := c.peerOf(v.Node); p != nil {
			out = append(out, p.Peer)
		}
	}
	return out
}

// removed reports whether this controller has applied its own removal.
func (c *Controller) removed() bool {
	return c.phase == phaseMember && c.raftID <= c.state.removedAs(c.o.SelfID)
}

// followMembers connects to added controllers and disconnects from removed ones. A peer
// that has greeted with a later member number is ahead of the applied state, and stays.
func (c *Controller) followMembers() {
	for _, p := range slices.Clone(c.peers) {
		_, member := c.state.voterOf(p.Node)
		if id := c.state.removedAs(p.Node); !member && id != 0 && p.claims.raftID <= id {
			c.dropPeer(p)
		}
	}
	for _, added := range c.state.Added {
		v, _ := c.state.voterOf(added.Node)
		if p := c.peerOf(added.Node); p == nil || p.claims.raftID <= v.RaftID {
			c.setPeer(added)
		}
	}
}

func (c *Controller) dropPeer(p *peer) {
	for _, id := range []node.SessionID{p.in, p.out} {
		if s := c.sessions[id]; s != nil {
			delete(c.sessions, id) // frames that have arrived already are ignored
			c.hangUp(id)
		}
	}
	c.peers = slices.DeleteFunc(c.peers, func(q *peer) bool { return q == p })
}

// setPeer adds a peer or changes its addresses.
func (c *Controller) setPeer(to Peer) {
	p := c.peerOf(to.Node)
	switch number, ok := raftID(to.Node); {
	case !ok || to.Node == c.o.SelfID:
	case p == nil:
		c.peers = append(c.peers, &peer{Peer: to, number: number})
	case p.Peer != to:
		if p.Peer = to; p.up {
			c.hangUp(p.out)
		}
	}
}

// joinedLater reports whether a hello comes from a member whose addition this controller
// has not applied. It must be accepted: it may be the leader.
func (c *Controller) joinedLater(h hello) bool {
	v, _ := c.state.voterOf(h.node)
	return h.cluster != "" && h.cluster == c.cluster() && h.raft != "" && h.raftID > max(v.RaftID, c.state.removedAs(h.node))
}

// learnPeer takes the addresses from the hello of a member that is not configured here.
func (c *Controller) learnPeer(h hello) {
	v, known := c.state.voterOf(h.node)
	unlisted := c.peerOf(h.node) == nil && (c.joinedLater(h) || known && v.Store == h.store)
	if (unlisted || known && c.joinedLater(h)) && node.Dialable(h.raft) && len(c.peers) < 2*maxControllers {
		c.setPeer(Peer{h.node, h.raft, h.addr})
	}
}

// reachable reports whether a member is connected. A leader also needs a recent answer.
func (c *Controller) reachable(now node.Time, id uint64) bool {
	p := c.peerWith(id)
	if p == nil || !p.up || !p.welcome || p.heard.raftID != id {
		return id == c.raftID
	}
	return c.lead == nil || now <= p.spokeAt.Add(time.Duration(c.o.ElectionTicks)*c.o.Tick)
}

func (c *Controller) statusRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	status := wire.ControllerStatus{
		Self:    wire.ControllerMember{ID: c.self.Node, Address: c.self.Addr, RaftAddress: c.self.Raft, Store: c.identity.Store, Reachable: true},
		Cluster: c.cluster(), Detail: c.leaderDetail(), Applied: int64(c.applied), Level: c.state.Level, Settings: settingLines(c.state.Settings),
	}
	for _, v := range c.state.Voters {
		m := wire.ControllerMember{ID: v.Node, Store: v.Store, Role: wire.ControllerLearner, Reachable: c.reachable(now.Mono, v.RaftID)}
		if v.RaftID == c.leader && (c.lead == nil || c.ready()) {
			m.Role = wire.ControllerLeader
		} else if slices.Contains(c.conf.GetVoters(), v.RaftID) {
			m.Role = wire.ControllerVoter
		}
		if p := c.peerOf(v.Node); p != nil {
			m.Address, m.RaftAddress = p.Addr, p.Raft
		} else if v.Node == c.o.SelfID {
			status.Self.Role = m.Role
			m = status.Self
		}
		status.Members = append(status.Members, m)
	}
	c.reply(id, f, answer{body: wire.MarshalBody(status)})
}

func (c *Controller) addControllerRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.ControllerAction
	if !c.decode(id, f, &h) || !c.checkNames(id, f, h.ID, h.Address, h.RaftAddress, string(h.Store)) {
		return
	}
	cmd := &changeMember{peer: Peer{h.ID, h.RaftAddress, h.Address}, store: h.Store}
	cmd.raftID, _ = raftID(h.ID)
	if old := c.state.removedAs(h.ID); old != 0 {
		cmd.raftID = old + lifeStep
	}
	grown, wrong := c.o, complaints{}
	grown.Peers, grown.AllowEvenPeers = append(slices.Clone(c.members()), cmd.peer), true
	grown.validatePeers(&wrong)
	switch v, member := c.state.voterOf(h.ID); {
	case member && v.Store == h.Store:
		c.reply(id, f, answer{})
	case member:
		c.refuse(id, f, wire.CodeInvalidRequest, "%s is a member with another store: run lockstep admin controller remove %[1]s first, or use a new id", h.ID)
	case len(wrong) > 0:
		c.refuse(id, f, wire.CodeInvalidRequest, "%s", wrong[0])
	default:
		r := requester(id, f)
		c.proposeMember(now, r, cmd, c.auditRecord(now, r, h.Consent, "controller add", h.ID+" at "+h.Address))
	}
}

func (c *Controller) removeControllerRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.ControllerAction
	if !c.decode(id, f, &h) || !c.checkNames(id, f, h.ID) {
		return
	}
	v, member := c.state.voterOf(h.ID)
	switch live, total := c.votersWithout(now.Mono, v.RaftID); {
	case !member && c.state.removedAs(h.ID) != 0:
		c.reply(id, f, answer{})
	case !member:
		c.refuse(id, f, wire.CodeInvalidRequest, "%s is not a member: lockstep admin controller list shows the ids", h.ID)
	case 2*live <= total && now.Mono < c.lead.since.Add(c.o.electionTimeout()):
		c.refuse(id, f, wire.CodeSystemBusy, "this leader is new and has not heard from enough voters: ask again")
	case 2*live <= total:
		c.refuse(id, f, wire.CodeInvalidRequest, "without %s, %d of %d voters are reachable, which is no majority: start, remove or add other controllers first", h.ID, live, total)
	case v.RaftID == c.raftID:
		c.transferLeader(now, requester(id, f), "", wire.CodeNotLeader)
	default:
		r := requester(id, f)
		c.proposeMember(now, r, &changeMember{remove: true, raftID: v.RaftID, peer: Peer{Node: v.Node}}, c.auditRecord(now, r, h.Consent, "controller remove", h.ID))
	}
}

// votersWithout counts the voters other than one member.
func (c *Controller) votersWithout(now node.Time, without uint64) (reachable, total int) {
	for _, id := range c.conf.GetVoters() {
		if id == without {
			continue
		}
		if total++; c.reachable(now, id) {
			reachable++
		}
	}
	return reachable, total
}

func (c *Controller) proposeMember(now node.Now, r *read, cmd *changeMember, record wire.AuditRecord) {
	if !c.upgraded(r) {
		return
	}
	kind := pb.ConfChangeAddLearnerNode
	if cmd.remove {
		kind = pb.ConfChangeRemoveNode
	}
	c.sequence++
	p := &proposal{origin{c.raftID, c.term, c.sequence}, &audited{record, cmd}, r, now.Mono.Add(c.o.RequestTimeout)}
	cc := &pb.ConfChangeV2{Context: append([]byte{commandContext}, encodeCommand(p.origin, p.cmd)...), Changes: []*pb.ConfChangeSingle{change(kind, cmd.raftID)}}
	if now.Mono < c.lead.changeAt || len(c.conf.GetVotersOutgoing()) > 0 || len(c.pending) >= maxPending || c.rn.ProposeConfChange(cc) != nil {
		c.refuse(r.session, r.frame, wire.CodeSystemBusy, "another change of the controllers is under way; nothing was done")
		return
	}
	c.lead.changeAt, c.pending = p.deadline, append(c.pending, p)
}

func (c *Controller) transferLeaderRequest(now node.Now, id node.SessionID, f *wire.Frame) {
	var h wire.ControllerAction
	switch {
	case !c.decode(id, f, &h):
	case h.ID == c.o.SelfID:
		c.reply(id, f, answer{ext: wire.EncodeExt(wire.ControllerAction{ID: h.ID})})
	default:
		c.transferLeader(now, requester(id, f), h.ID, wire.CodeSuccess)
	}
}

// transferLeader starts a transfer to the named voter, or to any, and answers with the code.
func (c *Controller) transferLeader(now node.Now, r *read, want string, code int32) {
	if c.rn.BasicStatus().Lead != c.raftID { // c.lead lags within a batch
		c.notLeader(r.session, r.frame)
		return
	}
	to, ok := c.state.voter(c.rn.Transferee(func(id uint64, _ tracker.Progress) bool {
		v, _ := c.state.voter(id)
		return (want == "" || v.Node == want) && c.reachable(now.Mono, id)
	}))
	if !ok {
		why := "no other voter is reachable"
		if want != "" {
			why = fmt.Sprintf("%.64q is not a reachable voter", want)
		}
		c.refuse(r.session, r.frame, wire.CodeInvalidRequest, "%s: see lockstep admin controller list", why)
		return
	}
	c.rn.TransferLeader(to.RaftID)
	c.reply(r.session, r.frame, answer{code: code, remark: "the leadership moves to " + to.Node, ext: wire.EncodeExt(wire.ControllerAction{ID: to.Node})})
}
