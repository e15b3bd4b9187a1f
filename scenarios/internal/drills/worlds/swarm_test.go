package worlds

import (
	"testing"

	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

func TestOnlyAFaultWithATargetStrikes(t *testing.T) {
	for _, c := range []struct {
		replicas, controllers int
		target                string
		want                  bool
	}{
		{1, 0, master, true},
		{1, 0, slaves, false},
		{1, 0, master + "|" + servers, false},
		{1, 0, master + "|" + everyNode, true},
		{1, 1, master + "|" + servers, true},
		{1, 1, master + "|" + controllers, true},
		{1, 1, master + ">" + laggard, false},
		{1, 1, master + "|a1", false},
		{3, 0, master + ">" + laggard, true},
		{3, 0, master + "|" + controllers, false},
	} {
		g := swarm{Cast: harness.NewCast(&harness.Setup{Replicas: c.replicas, Controllers: c.controllers}, prng.New(1))}
		if got := g.strikes(step{verb: sim.Cut, target: c.target}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
