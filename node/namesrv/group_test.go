package namesrv

import (
	"testing"

	"lockstep/node/wire"
)

func TestClaimsAreOrderedByEpochThenBootThenSession(t *testing.T) {
	rising := []claim{
		{epoch: 1, id: wire.Identity{Store: "s", Boot: 9}, gen: 9},
		{epoch: 2, id: wire.Identity{Store: "s", Boot: 1}, gen: 8},
		{epoch: 2, id: wire.Identity{Store: "s", Boot: 2}, gen: 1},
		{epoch: 2, id: wire.Identity{Store: "s", Boot: 2}, gen: 2},
		{epoch: 2, id: wire.Identity{Store: "other", Boot: 1}, gen: 10},
		{epoch: 2, gen: 11},
	}
	for i, a := range rising {
		for j, b := range rising {
			if got := a.older(b); got != (i < j) {
				t.Errorf("%+v older than %+v: %v", a, b, got)
			}
		}
	}
}
