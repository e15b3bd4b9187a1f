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

// A replica that the group has left behind can have the longest log.
func TestMasterOverrulesARecoveringReplica(t *testing.T) {
	master := settingWorld{own: member{does: leading}, change: change{to: day}}.group()
	master.peers = []*replica{(&replica{does: recovering, reach: answers, end: 2 * groupEnd, now: master.now}).start(fileValue, Memory{Override: 5 * day})}
	if ruling := master.look(millisAt(-2 * day)); !ruling.Expired() {
		t.Errorf("ruling %d keeps an expired segment", ruling)
	}
}
