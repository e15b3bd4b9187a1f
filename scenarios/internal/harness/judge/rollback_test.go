package judge

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/node/controller"
)

func TestSetInALostPlaceIsNotInForce(t *testing.T) {
	known := &controller.Record{Epoch: 4, SetEpoch: 13, Set: ha.NewIDs(1, 2)}
	other := ha.NewIDs(1, 3)
	for name, c := range map[string]struct {
		lost, shown *controller.Record
		ignored     bool
	}{
		"another set in its place": {known, &controller.Record{Epoch: 4, SetEpoch: 13, Set: other}, true},
		"without a rollback":       {nil, &controller.Record{Epoch: 4, SetEpoch: 13, Set: other}, false},
		"the same set again":       {known, known, false},
		"the next set":             {known, &controller.Record{Epoch: 4, SetEpoch: 14, Set: other}, false},
	} {
		g := groupTruth{last: known, lost: c.lost}
		if got := g.outranks(c.shown); got != c.ignored {
			t.Errorf("%s: ignored is %v", name, got)
		}
	}
}
