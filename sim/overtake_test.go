package sim

import (
	"slices"
	"testing"

	"lockstep/netsim"
	"lockstep/node"
	"lockstep/node/wire"
)

func TestServersOvertakeClients(t *testing.T) {
	frame := func(session node.SessionID, code int32) input {
		f := wire.NewRequest(code, 0, nil, nil)
		return input{fact: netsim.Fact{Kind: netsim.Receive, Session: session, Frame: &f}}
	}
	n := &host{inbox: []input{
		frame(1, wire.ReqSendMessage),
		frame(1, wire.ReqBrokerHeartbeat), // its session keeps its order
		{kind: inputDisk},
		frame(2, wire.ReqBrokerHeartbeat),
		frame(3, wire.ReqPull),
		frame(node.Dialled|4, wire.ReqPull),
	}}
	for i := range n.inbox {
		n.inbox[i].slot = uint32(i)
	}
	n.deferClients()
	var got []uint32
	for _, in := range n.inbox {
		got = append(got, in.slot)
	}
	if want := []uint32{2, 3, 5, 0, 1, 4}; !slices.Equal(got, want) {
		t.Errorf("order = %v, want %v", got, want)
	}
}
