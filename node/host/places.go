package host

import (
	"container/list"
	"errors"
	"slices"
	"time"

	"lockstep/node"
	"lockstep/node/wire"
)

// The ports of nodes, and the reserve, each have a share of MaxSessions on top of it.
const (
	nodeShare       = 16
	leastNodePlaces = 64
)

// NodePlaces is how many connections of other nodes a host takes beyond maxSessions.
// The store and the daemon's own connections need the other files that the process may open.
func NodePlaces(maxSessions int) int {
	return min(max(leastNodePlaces, maxSessions/nodeShare), max(1, PossibleSessions()/8))
}

// places bounds one kind of accepted sessions. The node's mu guards it.
type places struct {
	limit, used int
	silent      list.List // of *session: no frame yet or not authenticated, the oldest in front
}

// admission keeps clients from using up the connections that nodes need.
type admission struct {
	clients places // of the remoting ports
	links   places // of the ports for replication and Raft
	// reserve takes connections to the remoting ports once clients is full. Only a node keeps such
	// a place: it shows its certificate, or begins with one of nodeRequests.
	reserve      places
	nodeRequests []int32 // fixed after Start

	// When the node last complained of too many connections, and how many it has closed since.
	complained time.Time
	closed     int
}

func (a *admission) init(o *Options) {
	forNodes := NodePlaces(o.MaxSessions)
	a.clients.limit, a.links.limit = o.MaxSessions, forNodes
	if m, ok := o.Machine.(node.NodeServer); ok {
		a.reserve.limit, a.nodeRequests = forNodes, m.NodeRequests()
	}
}

// complaintPause is the least time between two complaints.
const complaintPause = 10 * time.Second

var (
	errGaveWay = errors.New("gave way to a newer connection: it never sent a frame, and there are too many")
	errNoNode  = errors.New("too many connections (maxConnections): the remaining places are for other nodes")
)

// seat finds a place for an accepted session, and reports whether there is one. The caller holds mu.
func (n *Node) seat(s *session) bool {
	a := &n.admission
	p := &a.clients
	if s.peer.Link != wire.Remoting {
		p = &a.links
	}
	found := p.used < p.limit || n.makeRoom(p, s.peer)
	if !found && p == &a.clients {
		p = &a.reserve
		found = p.used < p.limit || n.closeOldestSilent(p)
		s.mustBeNode = s.peer.Trust != wire.TrustNode
	}
	if found {
		p.used++
		s.places, s.silent = p, p.silent.PushBack(s)
	}
	return found
}

// makeRoom complains, and closes a silent session so that idle connections keep nobody out. It
// reports false when every one has sent a frame. The caller holds mu.
func (n *Node) makeRoom(p *places, newest node.Peer) bool {
	a := &n.admission
	a.closed++
	if now := time.Now(); a.complained.IsZero() || now.Sub(a.complained) >= complaintPause {
		n.o.Log.Warn("too many connections: those that never sent a frame are closed first, then new ones",
			"node", n.o.Name, "limit", p.limit, "closed", a.closed, "listener", newest.Local, "from", newest.Addr)
		a.complained, a.closed = now, 0
	}
	return n.closeOldestSilent(p)
}

func (n *Node) closeOldestSilent(p *places) bool {
	oldest := p.silent.Front()
	if oldest == nil {
		return false
	}
	s := oldest.Value.(*session)
	s.unseat()
	n.counters.refused.Add(1)
	s.Close(errGaveWay)
	return true
}

// leave takes a session off the silent list. The caller holds mu.
func (s *session) leave() {
	if s.silent != nil {
		s.places.silent.Remove(s.silent)
		s.silent = nil
	}
}

// unseat frees a session's place, if it has one. The caller holds mu.
func (s *session) unseat() {
	s.leave()
	if s.places != nil {
		s.places.used--
		s.places = nil
	}
}

// keepsPlace closes a session in the reserve whose first frame is no node's. It runs on the reader's goroutine.
func (s *session) keepsPlace(first *wire.Frame) bool {
	if !s.mustBeNode {
		return !s.turnedAway
	}
	s.mustBeNode = false
	s.turnedAway = !slices.Contains(s.n.admission.nodeRequests, first.Head.Code)
	if s.turnedAway {
		s.turnAway()
	}
	return !s.turnedAway
}

// turnAway closes a session of the reserve. It is counted once, although a newer one may just have taken its place.
func (s *session) turnAway() {
	s.n.mu.Lock()
	if s.places != nil {
		s.unseat()
		s.n.counters.refused.Add(1)
	}
	s.n.mu.Unlock()
	s.Close(errNoNode)
}
