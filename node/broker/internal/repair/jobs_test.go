package repair

import (
	"fmt"
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/config"
	"lockstep/node/wire"
)

func TestShorterRetentionWaitsForItsConfirmation(t *testing.T) {
	setting := reservedTime{file: 72 * time.Hour}
	for i, step := range []struct {
		text         config.Overrides
		end, confirm ha.LogOffset
		hours        time.Duration
	}{
		{"fileReservedTime=1", 100, 50, 72},
		{"", 50, 50, 72}, // it was cut
		{"fileReservedTime=168", 200, 50, 168},
		{"", 300, 200, 168},
		{"", 400, 300, 72},
	} {
		setting.follow(step.text, step.end, step.confirm)
		if got := setting.value(); got != step.hours*time.Hour {
			t.Errorf("step %d: %v", i, got)
		}
	}
}

func TestOlderOrDeposedMasterSettlesNoSetting(t *testing.T) {
	var p poll
	master := wire.ReadLogResponse{MasterEpoch: 2, End: 900}
	p.take(&answer{ReadLogResponse: master}, 0, 2)
	if len(p.opinions) > 0 || p.masterEnd != 900 {
		t.Errorf("an earlier release gives %+v", p)
	}
	p.take(&answer{master, []byte(`{"fileMillis":1000,"leads":true}`)}, 0, 3)
	if len(p.opinions) != 1 || p.opinions[0].Leads {
		t.Errorf("a deposed master gives %+v", p)
	}
}

func TestFollowersPollNeedsItsMaster(t *testing.T) {
	for _, c := range []struct {
		name          string
		leadsIn       ha.MasterEpoch // of the one peer that has answered
		silent        []string
		follows, want bool
	}{
		{"only another follower answers", 0, []string{"b1:1"}, true, true},
		{"only a deposed master answers", 1, []string{"b1:1"}, true, true},
		{"another follower is down", 2, []string{"b1:1"}, true, false},
		{"all have answered", 0, nil, true, false},
		{"a master's slave is down", 0, []string{"b1:1"}, false, false},
	} {
		p := poll{asked: 1 + len(c.silent), silent: c.silent}
		p.take(&answer{ReadLogResponse: wire.ReadLogResponse{MasterEpoch: c.leadsIn}}, 0, 2)
		if got := p.unanswered(c.follows); got != c.want {
			t.Errorf("%s: unanswered is %v", c.name, got)
		}
	}
}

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
