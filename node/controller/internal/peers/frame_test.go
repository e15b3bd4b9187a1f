package peers

import (
	"testing"

	"lockstep/node/internal/raftnode"
	"lockstep/node/wire"
)

// FuzzFrame: a frame between controllers that decodes survives its encoding.
func FuzzFrame(f *testing.F) {
	h := Hello{Group: "g", Node: "n0", To: "n1", Store: "s", Cluster: "c", RaftID: 1, Yours: 2}
	f.Add(h.Encode())
	x := refusal{"c", true, "because"}
	f.Add(x.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if h, err := decodeHello(b); err == nil {
			if h2, err := decodeHello(h.Encode()); err != nil || h2 != h {
				t.Errorf("a hello does not survive its encoding: %v", err)
			}
		}
		if x, err := decodeRefusal(b); err == nil {
			if x2, err := decodeRefusal(x.encode()); err != nil || x2 != x {
				t.Errorf("a refusal does not survive its encoding: %v", err)
			}
		}
		frame := wire.Frame{Link: wire.Raft, Body: b}
		if _, _, err := raftnode.Open(&frame); err == nil && len(b) < raftnode.FrameHead {
			t.Error("a short frame was opened")
		}
	})
}
