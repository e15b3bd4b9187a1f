// Package peers keeps the sessions between controllers, and accepts only members of the same
// cluster on them.
package peers

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/internal/invariant"
	"lockstep/internal/prng"
	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/state"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
	"lockstep/storage/raftstore"
)

// phase is how far a controller is on its way into a cluster.
type phase uint8

const (
	PhaseEmpty  phase = iota // knows no cluster: initialises one, or waits to be taken into one
	PhaseSaving              // the decision is being made durable
	PhaseMember              // takes part in raft
)

// Membership is this controller's place in a cluster. Raft changes it; the mesh announces it.
type Membership struct {
	Identity raftstore.Identity
	Phase    phase
	RaftID   uint64
}

// Mesh holds the sessions with the other controllers.
type Mesh struct {
	env   *env.Env
	o     *config.Options
	state *state.State
	Local *Membership

	Peers    []*peer  // the other controllers, configured or added
	met      env.Mark // all of them are connected and heard what there is to say
	list     uint64   // hash of the configured ids
	Sessions map[node.SessionID]*Session
}

// NewMesh returns a mesh of the configured peers.
func NewMesh(en *env.Env, local *Membership) *Mesh {
	ms := &Mesh{env: en, o: en.Options, state: en.State, Local: local, Sessions: map[node.SessionID]*Session{}}
	ms.addPeers()
	ms.list = ms.listHash()
	return ms
}

// peer is one configured other controller and the session dialled to it.
type peer struct {
	config.Peer
	number  uint64 // by its configured id; its raft id differs once it was re-added
	Out     node.SessionID
	Up      bool       // the dialled stream stands
	ended   string     // how the last one ended, with the address
	dialAt  node.Time  // not before
	said    Hello      // newest hello sent on out
	Heard   Hello      // newest welcome on out
	Welcome bool       // heard answers the newest hello
	claims  Hello      // newest hello that it said itself and that was accepted
	Refused refusal    // newest refusal; reason "" when the last answer was a welcome
	againAt node.Time  // a refused hello is repeated then
	objects string     // why this controller refused the peer last, for its event
	SpokeAt node.Time  // newest raft message of the member it is
	Rejoin  ha.StoreID // the new store of a peer that lost its own and asks to be taken in anew; "" none

	// askedAt is when the first hello since the last answer was sent on Out, or 0.
	askedAt node.Time

	In node.SessionID // carried its newest accepted hello
}

// Session is one stream between controllers that is up.
type Session struct {
	Peer   *peer  // of a raft session whose far end is known
	Dialed bool   // this node dialled
	RaftID uint64 // of an inbound raft session, once verified

	objects     string        // why its last hello was refused
	Level       feature.Level // announced on an inbound raft session
	Matched     bool          // the peer has acknowledged an append on this session
	Blind       bool          // the peer has said on this session that it takes part blindly
	BetterSince node.Time     // since when the peer would be the better leader; 0 while it would not
}

func (ms *Mesh) addPeers() {
	for _, p := range ms.o.Peers {
		if p.Node == ms.o.SelfID {
			continue
		}
		n, _ := config.RaftID(p.Node)
		ms.Peers = append(ms.Peers, &peer{Peer: p, number: n})
	}
	slices.SortFunc(ms.Peers, func(a, b *peer) int { return cmp.Compare(a.number, b.number) })
}

// ResetPeers ends all sessions and returns to the configured peers.
func (ms *Mesh) ResetPeers() {
	for len(ms.Peers) > 0 {
		ms.dropPeer(ms.Peers[0])
	}
	ms.addPeers()
}

// listHash tells two configurations of the same controllers apart: only
// controllers that mean the same cluster may initialise it together.
func (ms *Mesh) listHash() uint64 {
	nodes := make([]string, 0, len(ms.o.Peers))
	for _, p := range ms.o.Peers {
		nodes = append(nodes, p.Node)
	}
	slices.Sort(nodes)
	h := uint64(len(nodes))
	for _, n := range nodes {
		h = prng.Hash(h, prng.HashString(n))
	}
	return h
}

// PeerOf returns the peer with a configured id, or nil.
func (ms *Mesh) PeerOf(nodeID string) *peer {
	for _, p := range ms.Peers {
		if p.Node == nodeID {
			return p
		}
	}
	return nil
}

// Cluster is the cluster this controller belongs to, "" for none.
func (ms *Mesh) Cluster() string {
	if ms.state.Cluster != "" {
		return ms.state.Cluster
	}
	return ms.Local.Identity.Cluster
}

// SettlePeers keeps a session to every peer and says hello again whenever what it
// would say has changed.
func (ms *Mesh) SettlePeers(now node.Now) {
	if ms.AllMet() {
		return
	}
	met := true
	for _, p := range ms.Peers {
		if p.Out == 0 && now.Mono >= p.dialAt {
			p.Out = ms.env.Dial(wire.Raft, p.Raft)
		}
		ms.expireHello(now.Mono, p)
		h := ms.helloTo(p)
		again := p.Refused.Reason != "" || p.outdated()
		repeatDue := again && now.Mono >= p.againAt
		if p.Up && (p.said != h || repeatDue) {
			p.againAt = now.Mono.Add(2 * ms.o.RedialPause)
			ms.sayHello(p, h)
		}
		met = met && p.Up && !again && p.askedAt == 0
	}
	ms.met = ms.env.MarkIf(met)
}

// AllMet reports whether every peer is connected and has heard what there is to say.
func (ms *Mesh) AllMet() bool { return ms.env.Holds(ms.met) }

// CheckMet asserts that no peer was passed over.
func (ms *Mesh) CheckMet(now node.Now) {
	if ms.AllMet() {
		ms.met = 0
		ms.SettlePeers(now)
		invariant.That(ms.AllMet() && ms.env.Out.Empty(), "a peer waits for a stream or a hello")
	}
}

// PeerUp records a stream, and reports whether it was dialled to a peer.
func (ms *Mesh) PeerUp(id node.SessionID, link wire.Link) bool {
	if link == wire.Remoting {
		return false
	}
	s := &Session{Dialed: id&node.Dialled != 0}
	ms.Sessions[id] = s
	for _, p := range ms.Peers {
		if p.Out == id {
			s.Peer, p.Up, p.said = p, true, Hello{}
			return true
		}
	}
	return false
}

// PeerDown forgets a stream, and reports whether it was dialled to a peer.
func (ms *Mesh) PeerDown(now node.Time, id node.SessionID, reason string) bool {
	delete(ms.Sessions, id)
	for _, p := range ms.Peers {
		if p.Out == id {
			p.Out, p.Up, p.Welcome, p.said, p.Heard = 0, false, false, Hello{}, Hello{}
			p.askedAt = 0
			p.ended = reason
			if !strings.Contains(reason, p.Raft) {
				p.ended = p.Raft + ": " + reason
			}
			p.dialAt = now.Add(ms.o.RedialPause)
			return true
		}
	}
	return false
}

// SendPeer sends a raft message, which lies behind room for the frame's head, on the
// dialled session; false when there is none that the peer has accepted as a fellow member.
func (ms *Mesh) SendPeer(to uint64, body []byte) bool {
	p := ms.PeerWith(to)
	if p == nil || !p.Up || !p.Welcome {
		return false
	}
	otherCluster := p.Heard.Cluster != ms.Cluster() || p.Heard.Cluster == ""
	if otherCluster || p.Heard.RaftID != to {
		return false
	}
	ms.env.Out.Send(p.Out, raftnode.Seal(FrameRaft, body))
	return true
}

// Unanswered lists the peers that do not answer now, each with where it was looked for
// and what came of that; "" when all answer.
func (ms *Mesh) Unanswered() string {
	var out []string
	for _, p := range ms.Peers {
		switch {
		case p.Up && p.Welcome:
		case p.Up || p.ended == "":
			out = append(out, p.Node+" at "+p.Raft)
		default:
			out = append(out, fmt.Sprintf("%s (%s)", p.Node, p.ended))
		}
	}
	return strings.Join(out, ", ")
}

// PeerWith finds the peer of a raft id: by the committed voters, or before their
// list is known by what the peer itself says.
func (ms *Mesh) PeerWith(id uint64) *peer {
	if v, ok := ms.state.Voter(id); ok {
		return ms.PeerOf(v.Node)
	}
	for _, p := range ms.Peers {
		if p.Welcome && p.Heard.RaftID == id {
			return p
		}
	}
	return nil
}
