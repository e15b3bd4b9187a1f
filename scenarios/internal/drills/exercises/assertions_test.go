package exercises

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/internal/event"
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
		{makesRoom, func() {
			r.Judge.Events = append(r.Judge.Events, event.Event{Kind: event.Expired, Node: r.VictimNode, Text: event.ExpiredByForce})
		}},
	} {
		c.spoil()
		if got := c.assertion.Check(r); got == "" || got == harness.Moot {
			t.Errorf("%s: got %q", c.assertion.Name, got)
		}
	}
}

func TestNoteSaysWhetherLossIsAllowed(t *testing.T) {
	s := harness.StandardSetup()
	if got := lossAllowedBy(&s); got != "these do not" {
		t.Errorf("two durable copies: %q", got)
	}
	s.Min, s.Unclean = 1, true
	if got := lossAllowedBy(&s); got != "these may: the master acknowledges alone once its slaves have dropped out, and an unclean election can choose a slave that lacks messages" {
		t.Errorf("one copy and unclean elections: %q", got)
	}
}

func TestBoundsAllowOnlyForAStatedRoundTrip(t *testing.T) {
	far := []harness.Option{{Name: "zones", Value: "3"}, {Name: "net.zone-delay", Value: "80000000,120000000,0,0"}, {Name: "rate", Value: "12"}}
	r, rep, err := harness.Execute(masterCutOff.build(), 1, harness.RunOptions{Settings: far})
	if err != nil {
		t.Fatal(err)
	}
	if rep.Verdict != harness.Pass {
		t.Error(rep.Reason)
	}
	r.Setup.World = harness.StandardSetup().World
	i := slices.IndexFunc(r.Drill.Assertions, func(a harness.Assertion) bool { return a.Name == backIn3s.Name })
	if got := r.Drill.Assertions[i].Check(r); !strings.Contains(got, "at most 3s") {
		t.Errorf("without the round trip, the same hand-over gives %q", got)
	}
}
