package checker

import (
	"testing"
	"time"
)

func TestTallyCountsOnlyWhatWasAccepted(t *testing.T) {
	for name, c := range map[string]struct {
		lastBegins int64
		noShortcut bool
		want       Tally
	}{
		"two overlap":   {22, false, Tally{1, 3, 2}},
		"none overlaps": {30, false, Tally{1, 3, 0}},
		"no shortcut":   {30, true, Tally{1, 3, 3}},
		"rejected":      {1, true, Tally{}},
	} {
		var got Tally
		ops := []Op{send(1, "a", 0, 10, 15), send(1, "b", 1, 20, 25), send(2, "c", 2, c.lastBegins, c.lastBegins+5)}
		CheckLinear(&History{Ops: ops, Final: final("a", "b", "c"), Tally: &got, NoShortcut: c.noShortcut}, time.Minute)
		if got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestTallyOfRegisters(t *testing.T) {
	var got Tally
	got.CheckRegister("accepted", []RegisterOp{{Kind: RegisterRead, Status: Done}, {Kind: RegisterAlter, Status: Refused}}, time.Minute)
	got.CheckRegister("rejected", []RegisterOp{{Kind: RegisterRead, Status: Done, Result: RegisterState{Epoch: 7}}}, time.Minute)
	if want := (Tally{1, 1, 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}
