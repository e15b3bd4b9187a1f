package cluster

import (
	"strings"
	"testing"

	"lockstep/scenarios/internal/harness/setup"
)

func TestZones(t *testing.T) {
	r := &Cluster{Setup: &setup.Setup{}, moved: map[string]string{}, Nodes: strings.Fields("n1 n2 c1 c2 c3 a1 a2 a3 b1 p1 w1 late")}
	check := func(role, want string) {
		t.Helper()
		if got := strings.Join(r.Resolve(role), " "); got != want {
			t.Errorf("%s of %d zones is %q, want %q", role, r.Setup.Zones, got, want)
		}
	}
	check("@zone/a1", "a1")
	r.Setup.Zones = 2
	check("@zone/a1", "n1 c1 c3 a1 a3 b1")
	check("@zone/p1", "p1")
	check("@zone", "")
	r.Colocate("c3", "a2")
	check("@zone/a2", "n2 c2 c3 a2")
}
