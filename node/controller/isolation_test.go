package controller

import (
	"testing"
	"time"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/wire"
)

func TestIsolatedMastersDoNotCircle(t *testing.T) {
	var i isolation
	var now node.Time
	for _, x := range []struct {
		name  string
		epoch ha.MasterEpoch
		set   ha.IDs
		want  bool
	}{
		{"first master", 1, ha.NewIDs(1), true},
		{"its successor is isolated too", 2, ha.NewIDs(2), false},
		{"a slave has joined since", 2, ha.NewIDs(2, 3), true},
	} {
		rec := &Record{Epoch: x.epoch, Set: x.set, MinInSync: 2}
		if i.due(now, rec, false) || i.due(now, rec, true) || i.due(now.Add(isolationDelay-1), rec, true) {
			t.Errorf("%s: due before the delay", x.name)
		}
		now = now.Add(time.Hour)
		if got := i.due(now, rec, true); got != x.want {
			t.Errorf("%s: due is %v", x.name, got)
		}
	}
}

func TestWritableWithoutMaster(t *testing.T) {
	for _, x := range []struct {
		name   string
		change func(*Record, *observation)
		want   bool
	}{
		{"two healthy slaves", func(*Record, *observation) {}, true},
		{"one is attached", func(_ *Record, o *observation) { o.detached = false }, false},
		{"one is full", func(_ *Record, o *observation) { o.health.Health = wire.HealthFull }, false},
		{"floor of three", func(r *Record, _ *observation) { r.MinInSync = 3 }, false},
		{"count of three", func(r *Record, _ *observation) { r.Policy = 3 }, false},
		{"unknown policy", func(r *Record, _ *observation) { r.Policy = ha.AckUnknown }, false},
		{"no read quorum", func(r *Record, _ *observation) { r.commitPolicy(2); r.member(3).Electable = false }, false},
	} {
		rec := led(t, 2).rec()
		rec.Level, rec.Policy = feature.Supported, ha.AckAll
		c := &Controller{seen: map[memberKey]*observation{}}
		for _, id := range ha.NewIDs(2, 3) {
			c.seen[memberKey{rec.Key, id}] = &observation{
				life: rec.member(id).Incarnation(), detached: true, report: report{ready: wire.ReadyYes, lastEpoch: rec.Epoch, end: 1000},
			}
		}
		x.change(rec, c.seen[memberKey{rec.Key, 3}])
		if got := c.writableWithoutMaster(0, rec); got != x.want {
			t.Errorf("%s: got %v", x.name, got)
		}
	}
}
