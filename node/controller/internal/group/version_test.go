package group

import (
	"testing"

	"lockstep/internal/ha"
)

func TestWhatOutdatesARecord(t *testing.T) {
	const master, slave, outsider ha.BrokerID = 1, 2, 3
	for name, c := range map[string]struct {
		by               ha.BrokerID
		told             Version
		trusted, doubted bool // whether it outdates such a record
	}{
		"the same state":                       {by: master, told: Version{Epoch: 2, SetEpoch: 5, Led: 2, Set: ha.NewIDs(1, 2)}},
		"an earlier set":                       {by: master, told: Version{Epoch: 2, SetEpoch: 4, Led: 2, Set: ha.NewIDs(1)}},
		"an earlier epoch":                     {by: slave, told: Version{Epoch: 1, SetEpoch: 3, Led: 1}},
		"a newer set":                          {by: slave, told: Version{Epoch: 2, SetEpoch: 6}, trusted: true, doubted: true},
		"another set of the same set epoch":    {by: master, told: Version{Epoch: 2, SetEpoch: 5, Led: 2, Set: ha.NewIDs(1)}, doubted: true},
		"the same set epoch without election":  {by: slave, told: Version{Epoch: 1, SetEpoch: 5, Led: 1}, doubted: true},
		"a newer epoch of another cluster":     {by: outsider, told: Version{Epoch: 3, SetEpoch: 7, Led: 3}},
		"a newer epoch after a forgotten join": {by: outsider, told: Version{Epoch: 3, SetEpoch: 7, Led: 3, SameLog: true}, doubted: true},
	} {
		rec := Record{Master: master, Epoch: 2, SetEpoch: 5, Set: ha.NewIDs(master, slave), Members: []Member{
			{ID: master, Store: "a", SetStore: "a"}, {ID: slave, Store: "b", SetStore: "b"}, {ID: outsider, Store: "c"},
		}}
		trusted := rec.OutdatedBy(c.by, c.told)
		rec.Doubted = true
		if doubted := rec.OutdatedBy(c.by, c.told); trusted != c.trusted || doubted != c.doubted {
			t.Errorf("%s outdates a trusted record: %v, and a doubted one: %v", name, trusted, doubted)
		}
	}
}
