package controller

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

// Broker 2 is damaged and has the better priority. Broker 3 is healthy and ends at 1000.
func TestElectionPassesOverSickMembers(t *testing.T) {
	for _, x := range []struct {
		name    string
		policy  ha.AckPolicy
		set     ha.IDs
		sickEnd ha.LogOffset
		want    ha.BrokerID
	}{
		{"equal logs", ha.AckUnknown, ha.NewIDs(1, 2, 3), 1000, 3},
		{"its longer tail was never acknowledged", ha.AckAll, ha.NewIDs(1, 2, 3), 1100, 3},
		{"its longer tail may be acknowledged", 1, ha.NewIDs(1, 2, 3), 1100, 2},
		{"unknown policy", ha.AckUnknown, ha.NewIDs(1, 2, 3), 1100, 2},
		{"the healthy one is not in the set", ha.AckAll, ha.NewIDs(1, 2), 1100, 2},
	} {
		t.Run(x.name, func(t *testing.T) {
			rec := led(t, 2).rec()
			rec.Policy, rec.Set = x.policy, x.set
			sick := rec.member(2).Incarnation()
			c := &Controller{seen: map[memberKey]*observation{
				{rec.Key, 2}: {life: sick, health: memberHealth{HealthReport: wire.HealthReport{Health: wire.HealthDamaged}}},
			}}
			e := &elect{exclude: ha.NoBroker, designated: ha.NoBroker, unclean: true, candidates: []candidate{
				{life: sick, ready: wire.ReadyYes, lastEpoch: rec.Epoch, end: x.sickEnd, priority: 1},
				{life: rec.member(3).Incarnation(), ready: wire.ReadyYes, lastEpoch: rec.Epoch, end: 1000, priority: 2},
			}}
			c.rankByHealth(rec, e.candidates)
			if ch := c.passOverSick(rec, e).choose(rec); ch.winner == nil || ch.winner.life.Broker != x.want || ch.unclean {
				t.Errorf("elected %+v (%s), want %d", ch.winner, ch.why, x.want)
			}
		})
	}
}
