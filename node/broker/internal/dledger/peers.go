package dledger

import (
	"fmt"

	"lockstep/internal/event"
	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/broker/internal/config"
	"lockstep/node/broker/internal/env"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
)

// Keep-alive of connections, in ticks.
const (
	helloTicks   = electionTicks / 2
	silenceTicks = 3 * electionTicks // a silent peer counts as unreachable
	redialTicks  = 5 * electionTicks // a connection without a welcome is replaced
)

// peer is another member and the connection dialled to it.
type peer struct {
	config.DLedgerPeer
	progress
	out        node.SessionID
	up         bool
	in         node.SessionID // its newest connection to this member
	dialAt     node.Time
	helloIn    int    // ticks until the next hello
	unanswered int    // ticks since the last welcome
	silent     int    // ticks since its last frame
	problem    string // why the last connection ended; "" after a welcome
	status     status
	report     report
}

func (m *Member) peer(id ha.BrokerID) *peer {
	for _, p := range m.peers {
		if p.ID == id {
			return p
		}
	}
	return nil
}

// dialled returns the peer that a connection was dialled to, or nil.
func (m *Member) dialled(s node.SessionID) *peer {
	for _, p := range m.peers {
		if p.out == s {
			return p
		}
	}
	return nil
}

func (m *Member) reachable(p *peer) bool { return p.up && p.in != 0 && p.silent < silenceTicks }

// Reachable counts the other members that answer.
func (m *Member) Reachable() int {
	n := 0
	for _, p := range m.peers {
		if m.reachable(p) {
			n++
		}
	}
	return n
}

// tickPeers keeps a working connection to every peer.
func (m *Member) tickPeers() {
	for _, p := range m.peers {
		p.silent++
		p.unanswered++
		p.helloIn--
		switch {
		case p.out == 0 && m.env.Now.Mono >= p.dialAt:
			p.out = m.env.Dial(wire.Raft, p.Addr, env.SessionReplica)
		case p.up && p.unanswered >= redialTicks:
			m.hangUp(p.out, "no answer")
		case p.up && p.helloIn <= 0:
			m.sayHello(p)
		}
	}
}

// Hurry tells the peers of a change in this member's fitness at the next tick.
func (m *Member) Hurry() {
	for _, p := range m.peers {
		p.helloIn = 0
	}
}

func (m *Member) sayHello(p *peer) {
	p.helloIn = helloTicks
	m.env.Fx.Send(p.out, m.status().frame(frameHello))
}

func (m *Member) status() status {
	return status{group: m.group, id: m.id, log: m.window.at(m.confirmed).Log, level: feature.Supported,
		term: m.term(), last: positionOf(m.window.last()), end: m.log.Durable(), fitness: m.fitness()}
}

func (m *Member) send(p *peer, kind byte, e envelope) {
	if e.term = m.term(); p.up {
		m.env.Fx.Send(p.out, raftnode.Seal(kind, e.body(0)))
	}
}

// SessionUp records a connection, and reports whether it is still wanted.
func (m *Member) SessionUp(s node.SessionID) bool {
	if s&node.Dialled == 0 {
		m.inbound[s] = nil
		return true
	}
	p := m.dialled(s)
	if p != nil {
		p.up, p.unanswered = true, 0
		m.sayHello(p)
	}
	return p != nil
}

// SessionDown records the end of a connection, or a dial that failed.
func (m *Member) SessionDown(s node.SessionID, reason string) {
	if p := m.inbound[s]; p != nil {
		p.in = 0
	}
	delete(m.inbound, s)
	if p := m.dialled(s); p != nil {
		p.out, p.up, p.problem, p.dialAt = 0, false, reason, m.env.Now.Mono.Add(m.o.RedialPause)
		p.status.level = feature.Base // it may come back as an older release
	}
}

func (m *Member) hangUp(s node.SessionID, reason string) {
	m.env.Fx.Closes = append(m.env.Fx.Closes, s)
	m.env.Forget(s)
	m.SessionDown(s, reason)
}

// Receive takes a peer's frame. A bad one closes its connection.
func (m *Member) Receive(s node.SessionID, f *wire.Frame) {
	from, inbound := m.inbound[s]
	if !m.active() || !inbound && m.dialled(s) == nil {
		return
	}
	kind, payload, err := raftnode.Open(f)
	switch {
	case err != nil:
	case kind == frameHello && inbound:
		err = m.greeted(s, payload)
	case kind == frameWelcome && !inbound:
		err = m.welcomed(m.dialled(s), payload)
	case kind < frameRaft || kind > frameExpired || !inbound:
		err = fmt.Errorf("frame of kind %d on a DLedger connection: check the addresses in dLegerPeers", kind)
	case from != nil:
		err = m.receiveEnvelope(from, kind, payload)
	}
	if err != nil {
		m.env.Emit(event.Event{Kind: event.FrameRejected, Text: err.Error()})
		m.hangUp(s, err.Error())
	}
}

// greeted answers a hello. A stranger gets the answer too, and learns from it what differs.
func (m *Member) greeted(s node.SessionID, payload []byte) error {
	st, err := decodeStatus(payload)
	if err != nil {
		return err
	}
	m.env.Fx.Send(s, m.status().frame(frameWelcome))
	if old := m.inbound[s]; old != nil {
		m.inbound[s], old.in = nil, 0
	}
	if p := m.peer(st.id); p != nil && m.mismatch(p, st) == "" {
		if p.in != 0 {
			m.hangUp(p.in, "replaced") // frames of an earlier incarnation must not follow this hello
		}
		m.inbound[s], p.in, p.silent, p.dialAt, p.status.fitness = p, s, 0, 0, st.fitness
	}
	return nil
}

// welcomed takes the answer to a hello, which the peer gave after this member started.
func (m *Member) welcomed(p *peer, payload []byte) error {
	st, err := decodeStatus(payload)
	if err != nil {
		return err
	}
	if why := m.mismatch(p, st); why != "" {
		if why != p.problem {
			m.env.Emit(event.Event{Kind: event.HandshakeRefused, Broker: p.ID, Text: p.Name + " at " + p.Addr + ": " + why})
		}
		m.hangUp(p.out, why)
		return nil
	}
	p.status, p.problem, p.unanswered = st, "", 0
	p.report.add(st.last)
	return nil
}

// mismatch says why a status is not that of p, or "".
func (m *Member) mismatch(p *peer, st status) string {
	switch own := m.window.at(m.confirmed); {
	case st.group != m.group:
		return fmt.Sprintf("it is configured as (%s) and this broker as (%s): make the files agree", st.group, m.group)
	case st.id != p.ID:
		return fmt.Sprintf("member number %d answers there: correct dLegerPeers or dLegerSelfId", st.id-1)
	case st.log != 0 && own.Log != 0 && st.log != own.Log:
		return "its log began in another group than this broker's: move the foreign store directory away and start it empty"
	case st.level < own.Level:
		return fmt.Sprintf("it reads feature level %d and the group is at %d: upgrade it", st.level, own.Level)
	}
	return ""
}

func (m *Member) receiveEnvelope(p *peer, kind byte, payload []byte) error {
	e, err := decodeEnvelope(payload)
	p.silent = 0
	switch {
	case err != nil || m.raft == nil:
	case kind == frameRaft:
		return m.receiveRaft(p, e)
	case e.term != m.term():
	case kind == frameFetch && m.role.Master():
		m.serveFetch(p, e.offset)
	case p.ID != m.leader:
	case kind == frameBehind:
		m.follower.fetch.target = e.index
	case kind == frameChunk:
		return m.receiveChunk(e)
	case kind == frameExpired:
		m.receiveExpired(e.offset)
	}
	return err
}
