package repair

import (
	"fmt"
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

func TestPeersAreBoundedAndValid(t *testing.T) {
	met := 0
	ps := &checking().peers
	for i := range 2 * maxPeers {
		ps.meet(fmt.Sprintf("b%d:1", i))
		ps.meet("no address")
		if ps.takeGrown() {
			met++
		}
	}
	if len(ps.list) != maxPeers || met != 2*maxPeers || ps.saver.saved() {
		t.Errorf("%d were met, and %v are kept", met, ps.addresses())
	}
}

func TestSilentPeerMayHoldAPendingMessage(t *testing.T) {
	ps := peers{replica: &checking().replica, list: []*peer{{addr: "b2:1"}}}
	ps.store.Connect(ps.o, ps.env, ps.role, ps.log, nil, nil, nil)
	lacks, lost := func(*answer) bool { return false }, false
	for _, reply := range []*wire.Frame{nil, {}} {
		ps.seekHolder(wire.ReadLogRequest{}, lacks, func() { lost = true })
		ps.calls.end(ps.calls.open[0], reply)
		if lost != (reply != nil) {
			t.Errorf("after the answer %v it is lost: %v", reply, lost)
		}
	}
}

func TestRemovedSegmentDoesNotCountAgainstTheDisk(t *testing.T) {
	hi := &checking().history
	hi.noteRecreated(0)
	hi.noteRepaired(100, 5, "b2:1")
	hi.noteRepaired(ha.LogOffset(hi.o.MappedFileSizeCommitLog), 2, "b2:1")
	if len(hi.saver.repairs()) != 2 {
		t.Errorf("%d repairs count", len(hi.saver.repairs()))
	}
}
