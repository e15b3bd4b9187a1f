package host

import (
	"testing"

	"lockstep/node/wire"
)

// nodeServer takes ReqReadLog for a node's request.
type nodeServer struct{ *toy }

func (nodeServer) NodeRequests() []int32 { return []int32{wire.ReqReadLog} }

func TestClientsCannotUseUpThePlacesOfNodes(t *testing.T) {
	m := newToy(remoting(), replication())
	m.receive = echo
	n := start(t, Options{Machine: nodeServer{m}, MaxSessions: 1})
	client := connect(t, n.Addrs()[0], wire.Remoting)
	client.send(request(1, "x"))
	client.expect(1, "x")

	for range leastNodePlaces + 1 { // silent ones fill the reserve
		connect(t, n.Addrs()[0], wire.Remoting)
	}
	late := connect(t, n.Addrs()[0], wire.Remoting)
	late.send(request(2, "x"), wire.NewRequest(wire.ReqReadLog, 3, nil, nil))
	if f, err := late.next(); err == nil {
		t.Errorf("a client beyond the limit got %+v", f.Head)
	}

	other := connect(t, n.Addrs()[0], wire.Remoting)
	other.send(wire.NewRequest(wire.ReqReadLog, 4, nil, []byte("node")), request(5, "more"))
	other.expect(4, "node")
	other.expect(5, "more")

	slave := connect(t, n.Addrs()[1], wire.Replication)
	slave.send(wire.Frame{Link: wire.Replication, Replica: &wire.Replica{Kind: wire.ReplicaAck}})
	when(t, n, "the slave is heard", func() bool { return m.received >= 4 })
	look(t, n, func() {
		if m.received != 4 {
			t.Errorf("the machine got %d frames, want none of the refused client", m.received)
		}
	})
}
