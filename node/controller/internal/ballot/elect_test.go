package ballot

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/controller/internal/group"
)

func TestDesignatedCandidateBeatsALongerLog(t *testing.T) {
	pool := []*Candidate{{Life: ha.Incarnation{Broker: 1}, End: 200}, {Life: ha.Incarnation{Broker: 2}, End: 100}}
	anybody := func(*Candidate, *group.Member) bool { return true }
	for designated, want := range map[ha.BrokerID]ha.BrokerID{ha.NoBroker: 1, 1: 1, 2: 2} {
		for _, handsOver := range []ha.BrokerID{ha.NoBroker, 3} {
			b := Ballot{Designated: designated, Exclude: handsOver}
			if got := b.best(pool, anybody, &group.Record{}); got == nil || got.Life.Broker != want {
				t.Errorf("designated %d, handing over %d: %+v wins, want %d", designated, handsOver, got, want)
			}
		}
	}
}
