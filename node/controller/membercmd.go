package controller

import (
	"cmp"
	"slices"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// commandContext begins the context of a Raft membership change that carries a command.
// The context of a re-add begins with a member number, which is never 0.
const commandContext = 0

// changeMember adds or removes a controller. It travels in the Raft membership change,
// which is cancelled if the command is refused.
type changeMember struct {
	remove bool
	raftID uint64
	peer   Peer
	store  ha.StoreID
}

func (c *changeMember) kind() commandKind    { return kindMember }
func (c *changeMember) needs() feature.Level { return feature.Operations }

func (c *changeMember) put(w *writer) {
	w.bool(c.remove)
	w.uint(c.raftID)
	w.peer(c.peer)
	w.text(string(c.store))
}

func readChangeMember(r *reader) *changeMember {
	return &changeMember{remove: r.bool(), raftID: r.uint(), peer: r.peer(), store: ha.StoreID(r.text())}
}

func (c *changeMember) apply(s *State) outcome {
	switch v, member := s.voterOf(c.peer.Node); {
	case c.remove && member && v.RaftID == c.raftID:
		s.Voters = slices.DeleteFunc(s.Voters, func(x Voter) bool { return x == v })
		s.Added = slices.DeleteFunc(s.Added, func(p Peer) bool { return p.Node == v.Node })
		s.Removed = append(slices.DeleteFunc(s.Removed, func(id uint64) bool { return numberOf(id) == numberOf(v.RaftID) }), v.RaftID)
	case !c.remove && !member && c.raftID > s.removedAs(c.peer.Node) && len(s.Voters) < maxControllers:
		s.Voters = append(s.Voters, Voter{c.raftID, c.peer.Node, c.store})
		slices.SortFunc(s.Voters, func(a, b Voter) int { return cmp.Compare(a.RaftID, b.RaftID) })
		s.Added = append(s.Added, c.peer)
	default:
		return refused(wire.CodeInvalidRequest, "the controllers changed meanwhile: check lockstep admin controller list")
	}
	return outcome{}
}

// removedAs is the member number under which a controller id was last removed, or 0.
func (s *State) removedAs(node string) uint64 {
	first, _ := raftID(node)
	for _, id := range s.Removed {
		if numberOf(id) == numberOf(first) {
			return id
		}
	}
	return 0
}

// reconfigured reports whether the membership may differ from controllerDLegerPeers.
func (s *State) reconfigured() bool { return s.Recovered || len(s.Added)+len(s.Removed) > 0 }

func (w *writer) peer(p Peer) {
	w.text(p.Node)
	w.text(p.Raft)
	w.text(p.Addr)
}

func (r *reader) peer() Peer { return Peer{r.text(), r.text(), r.text()} }
