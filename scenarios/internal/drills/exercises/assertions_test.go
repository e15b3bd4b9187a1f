package exercises

import (
	"testing"
	"time"

	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/steps"
)

// TestOwnAssertionsCanFail spoils a passing run for each assertion that no drill of the catalogue has.
func TestOwnAssertionsCanFail(t *testing.T) {
	r, rep, err := harness.Execute(masterCutOff.build(), 1, harness.RunOptions{})
	if err != nil || rep.Verdict != harness.Pass || oneNewMaster.Check(r) != "" {
		t.Fatalf("%v %+v", err, rep)
	}
	for _, c := range []struct {
		assertion harness.Assertion
		spoil     func()
	}{
		{noSendFails, func() {}}, // the cut has failed some
		{nothingLost, func() { r.Judge.Ledger.Counts.Lost++ }},
		{loneMasterIsSilent, func() { r.Judge.AckLog[0].At = r.Stamp(steps.FaultBegan) + int64(time.Second) }},
		{oneNewMaster, func() { r.Judge.FirstFault = r.Healed }},
	} {
		c.spoil()
		if got := c.assertion.Check(r); got == "" || got == harness.Moot {
			t.Errorf("%s: got %q", c.assertion.Name, got)
		}
	}
}

func TestNoteSaysWhetherLossIsAllowed(t *testing.T) {
	var s harness.Setup
	steps.Durable(&s)
	s.All, s.Min = true, 2
	if got := lossAllowedBy(&s); got != "these do not" {
		t.Errorf("two durable copies: %q", got)
	}
	s.Min, s.Unclean = 1, true
	if got := lossAllowedBy(&s); got != "these may: one copy is enough, and a lagging slave may be elected" {
		t.Errorf("one copy and unclean elections: %q", got)
	}
}
