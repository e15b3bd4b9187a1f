package worlds

import (
	"testing"

	"lockstep/node/broker"
	"lockstep/scenarios/internal/harness/faultmodel"
)

func TestAnOutrunReplicaExcusesASuccessorOnlyBeyondTheModel(t *testing.T) {
	state := &faultmodel.State{Groups: []faultmodel.Group{{Replicas: []faultmodel.Replica{{Name: "a1"}, {Name: "a2"}, {Name: "a3"}, {Name: "a4"}}}}}
	for _, c := range []struct {
		copies int
		outrun string
		want   bool
	}{{2, "", true}, {2, "a3", false}, {3, "a3", true}} {
		model := &faultmodel.Settings{Mode: broker.ModeController, Replicas: 4, All: true, Min: c.copies, Leased: true}
		if got := owesSuccessor(model, state, "a1", func(name string) bool { return name == c.outrun }); got != c.want {
			t.Errorf("with %d copies, and %q outrun: a successor is owed = %t, want %t", c.copies, c.outrun, got, c.want)
		}
	}
}
