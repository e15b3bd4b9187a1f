package expiry

import (
	"testing"
	"time"

	"lockstep/internal/ha"
	"lockstep/node/broker/internal/config"
	"lockstep/node/wire"
	"lockstep/storage"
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

func TestConsumersGetAnHourFromTheFirstMaster(t *testing.T) {
	r := &replica{does: roleless, end: groupEnd}
	r.now.Wall = nowMillis
	r.start(fileValue, Memory{})
	old := storage.SegmentDate{Offset: segmentEnd, Millis: millisAt(-4 * day)}
	hourly := startsEach(time.Hour, old.Millis, nowMillis)
	for i, step := range []struct {
		does    activity
		lasts   time.Duration
		expired bool
	}{{roleless, 2 * time.Hour, false}, {leading, 59 * time.Minute, false}, {leading, time.Minute, true}} {
		r.does = step.does
		r.judge.Settle()
		r.pass(step.lasts)
		if got := r.judge.RuleOnReadable(segmentEnd, old, hourly).Expired(); got != step.expired {
			t.Errorf("step %d: expired = %v, want %v", i, got, step.expired)
		}
	}
}
