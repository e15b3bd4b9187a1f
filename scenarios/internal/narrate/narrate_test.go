package narrate

import (
	"strings"
	"testing"

	"lockstep/sim"
)

func TestEveryFaultHasWords(t *testing.T) {
	for _, kind := range sim.Kinds() {
		if kind != sim.Start && kind != sim.Action && !strings.Contains(faultWords[kind].begins, "WHO") {
			t.Errorf("faultWords lacks %s", kind)
		}
	}
}
