package dledger

import (
	"fmt"

	"lockstep/internal/event"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
)

// Receive takes a peer's frame. A bad one closes its connection.
func (m *Member) Receive(s node.SessionID, f *wire.Frame) {
	from, inbound := m.peers.inbound[s]
	unknownSession := !inbound && m.peers.dialled(s) == nil
	if !m.active() || unknownSession {
		return
	}
	kind, payload, err := raftnode.Open(f)
	switch {
	case err != nil:
	case kind == frameHello && inbound:
		err = m.peers.greeted(s, payload)
	case kind == frameWelcome && !inbound:
		err = m.peers.welcomed(m.peers.dialled(s), payload)
	case kind < frameRaft || kind > frameExpired || !inbound:
		err = fmt.Errorf("frame of kind %d on a DLedger connection: check the addresses in dLegerPeers", kind)
	case from != nil:
		err = m.receiveEnvelope(from, kind, payload)
	}
	if err != nil {
		m.env.Emit(event.Event{Kind: event.FrameRejected, Text: err.Error()})
		m.peers.hangUp(s, err.Error())
	}
}

func (m *Member) receiveEnvelope(p *peer, kind byte, payload []byte) error {
	e, err := decodeEnvelope(payload)
	p.silent = 0
	switch {
	case err != nil || m.raft == nil:
	case kind == frameRaft:
		return m.receiveRaft(p, e)
	case e.term != m.window.term():
	case kind == frameFetch && m.role.Master():
		m.replicator.serveFetch(p, e.offset)
	case p.ID != m.leader:
	case kind == frameBehind:
		m.follower.fetch.target = e.index
	case kind == frameChunk:
		return m.follower.receiveChunk(e)
	case kind == frameExpired:
		m.follower.receiveExpired(e.offset, ha.LogOffset(e.index))
	}
	return err
}
