package storage

import "testing"

func TestToldStatesAreOrderedByEpochAndThenBySetEpoch(t *testing.T) {
	rising := []Told{{}, {Epoch: 1, SetEpoch: 5, Led: 1}, {Epoch: 2, SetEpoch: 3}, {Epoch: 2, SetEpoch: 4, Led: 3}, {Epoch: 3, SetEpoch: 1, Led: 1}}
	for i, a := range rising {
		for j, b := range rising {
			if got := a.Before(b); got != (i < j) {
				t.Errorf("%+v before %+v: %v", a, b, got)
			}
		}
	}
}
