package election

import (
	"fmt"
	"testing"

	"lockstep/internal/feature"
	"lockstep/internal/ha"
	"lockstep/node"
	"lockstep/node/controller/internal/config"
	"lockstep/node/controller/internal/env"
	"lockstep/node/controller/internal/group"
	"lockstep/node/controller/internal/liveness"
)

// bare returns the elections of a controller without Raft, and a group with master 1 and the set {1 2 3}.
func bare() (*Elections, *group.Record) {
	en := env.NewEnv(config.DefaultOptions())
	rec := &group.Record{Key: group.Key{Cluster: "c", Group: "g"}, Master: 1, Epoch: 1, Highest: 1, SetEpoch: 2, Set: ha.NewIDs(1, 2, 3), MinInSync: 2}
	for _, id := range rec.Set {
		store := ha.StoreID(fmt.Sprint("s", id))
		rec.Members = append(rec.Members, group.Member{ID: id, Registered: true, Store: store, SetStore: store, Boot: 1, Electable: true, Replicas: 3})
	}
	rec.MasterAt = rec.Member(1).Incarnation()
	el := NewElections(en, liveness.NewView(en))
	el.Connect(wholeLog{})
	return el, rec
}

// wholeLog is a log that has lost nothing, and takes no calls beyond that.
type wholeLog struct{ Log }

func (wholeLog) InDoubt() bool { return false }

func TestOlderBrokersPreventEarlyElections(t *testing.T) {
	c, rec := bare()
	rec.Policy = ha.AckAll
	for _, level := range []feature.Level{feature.Base, feature.EarlyElection} {
		rec.Level = level
		if got := c.suspect(rec); got != (level != feature.Base) {
			t.Errorf("level %d: suspect is %v", level, got)
		}
	}
}

// TestFencedWithoutLeases: when a master gives up, candidates are judged by what they
// reported since, whether there are leases or not.
func TestFencedWithoutLeases(t *testing.T) {
	c := &Elections{o: &config.Options{WriteLease: config.LeaseOff}}
	rec := &group.Record{Master: 1, Epoch: 3, Set: ha.NewIDs(1, 2, 3)}
	if over, since := c.leaseOver(100, rec, &watch{}); !over || since != -node.Never {
		t.Errorf("a silent master: over %v since %d", over, since)
	}
	gone := &watch{fenced: ha.Authority{Broker: 1, Epoch: 3}, fencedAt: 90}
	if over, since := c.leaseOver(100, rec, gone); !over || since != 90 {
		t.Errorf("a master that gave up: over %v since %d, want reports from 90 on", over, since)
	}
}
