package messaging

import (
	"testing"

	"lockstep/node/wire"
)

func TestOnlyTheAcceptingGroupEndsAVerdict(t *testing.T) {
	token := wire.Token{AccessKey: "app"}
	for denier, want := range map[string]bool{"a": false, "b": true} {
		known := tokens{groups: map[string]policy{}}
		known.accept(token, "app", "a", 1)
		known.noteDenial(token, denier, 2)
		if _, stands := known.verdictOn(token, 3); stands != want {
			t.Errorf("accepted by a and denied by %s: the verdict stands: %t, want %t", denier, stands, want)
		}
	}
}
