package expiry

import (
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
	p.take(&master, nil, 0, 2)
	if len(p.opinions) > 0 || p.masterEnd != 900 {
		t.Errorf("an earlier release gives %+v", p)
	}
	p.take(&master, []byte(`{"fileMillis":1000,"leads":true}`), 0, 3)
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
		p.take(&wire.ReadLogResponse{MasterEpoch: c.leadsIn}, nil, 0, 2)
		if got := p.unanswered(c.follows); got != c.want {
			t.Errorf("%s: unanswered is %v", c.name, got)
		}
	}
}
