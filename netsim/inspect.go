package netsim

// Direction names one direction of one connection. No other has the same name in a run, and its
// frames arrive in the order in which they were sent.
type Direction struct {
	stream, serial uint32
	sender         uint8
}

// Reverse is the other direction of the same connection.
func (d Direction) Reverse() Direction {
	d.sender = 1 - d.sender
	return d
}

// Outgoing is the direction in which an end sends, and the node that receives.
func (n *Net) Outgoing(e End) (d Direction, to int) {
	s := &n.streams[e.stream]
	return Direction{e.stream, s.serial, uint8(e.side)}, s.node[1-e.side]
}

// Incoming is the direction from which a fact has come.
func (f *Fact) Incoming() Direction { return Direction{f.stream, f.serial, 1 - f.side} }

// Traffic counts the packets and the dials that node a has sent towards node b so far.
func (n *Net) Traffic(a, b int) (packets, dials uint64) {
	return n.link(a, b).packets, uint64(n.nodes[a].dials[b])
}

// Spoilt counts the packets from node a to node b that were lost, and those that were corrupted, so far.
func (n *Net) Spoilt(a, b int) (lost, corrupted uint64) {
	l := n.link(a, b)
	return l.lost, l.corrupted
}

// Connections counts the connections between two nodes that one end at least takes to be open, and
// those of them that are half-open.
func (n *Net) Connections(a, b int) (all, halfOpen int) {
	for i := range n.streams {
		s := &n.streams[i]
		between := s.node == [2]int{a, b} || s.node == [2]int{b, a}
		believed := s.side[0] == open || s.side[1] == open
		if !s.used || !between || !believed {
			continue
		}
		all++
		if s.pipe[0].black {
			halfOpen++
		}
	}
	return all, halfOpen
}

// EachHalfOpen calls see with the two nodes of each half-open connection that one end at least takes to be open.
func (n *Net) EachHalfOpen(see func(a, b int)) {
	for i := range n.streams {
		if s := &n.streams[i]; s.used && s.pipe[0].black && (s.side[0] == open || s.side[1] == open) {
			see(s.node[0], s.node[1])
		}
	}
}
