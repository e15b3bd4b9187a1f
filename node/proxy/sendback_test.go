package proxy

import (
	"slices"
	"testing"

	"lockstep/node/wire"
)

func TestRefusedCppSendBackEndsTheMastersConnection(t *testing.T) {
	for client, want := range map[*wire.Client]bool{wire.CPP: true, wire.LaterCPP: false, wire.Java5: false} {
		r := newRig(t, func(o *Options) { o.MaxClientBytes = 8 << 20 })
		r.give(alice, longPoll())
		upstream := r.dialled["a1:1"]
		f := wire.NewRequest(wire.ReqSendBack, 80, &wire.SendBackRequest{Group: "G"}, make([]byte, 8<<20))
		client.Announce(&f.Head)
		r.give(alice, f)
		r.expect(alice, wire.CodeServiceNotAvailable)
		if got := slices.Contains(r.closed, upstream); got != want {
			t.Errorf("%s: closed = %v, want %v", client.Name, got, want)
		}
	}
}
