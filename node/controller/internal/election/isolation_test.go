package election

import (
	"testing"
	"time"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/group"
	"lockstep/node/controller/internal/liveness"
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
		rec := &group.Record{Epoch: x.epoch, Set: x.set, MinInSync: 2}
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
		change func(*group.Record, *liveness.Observation)
		want   bool
	}{
		{"two healthy slaves", func(*group.Record, *liveness.Observation) {}, true},
		{"one is attached", func(_ *group.Record, o *liveness.Observation) { o.Detached = false }, false},
		{"one is full", func(_ *group.Record, o *liveness.Observation) { o.Health.Health = wire.HealthFull }, false},
		{"floor of three", func(r *group.Record, _ *liveness.Observation) { r.MinInSync = 3 }, false},
		{"count of three", func(r *group.Record, _ *liveness.Observation) { r.Policy = 3 }, false},
		{"unknown policy", func(r *group.Record, _ *liveness.Observation) { r.Policy = ha.AckUnknown }, false},
		{"no read quorum", func(r *group.Record, _ *liveness.Observation) { r.CommitPolicy(2); r.Member(3).Electable = false }, false},
	} {
		c, rec := bare()
		rec.Level, rec.Policy = feature.Supported, ha.AckAll
		for _, id := range ha.NewIDs(2, 3) {
			c.brokers.Observe(node.Now{}, 1, rec.Key, liveness.Observation{
				Life: rec.Member(id).Incarnation(), Detached: true, Report: group.Report{Ready: wire.ReadyYes, LastEpoch: rec.Epoch, End: 1000},
			})
		}
		x.change(rec, c.brokers.Newest(rec.Key, 3))
		if got := c.writableWithoutMaster(0, rec); got != x.want {
			t.Errorf("%s: got %v", x.name, got)
		}
	}
}
