package worlds

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/prng"
	"lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

func options(text string) (out []harness.Option) {
	for _, o := range strings.Fields(text) {
		name, value, _ := strings.Cut(o, "=")
		out = append(out, harness.Option{Name: name, Value: value})
	}
	return out
}

const defaults = "mode=controller allAckInSyncStateSet=true minInSyncReplicas=2 flushDiskType=SYNC_FLUSH ackClass=durable writeLease=required"

func TestSixInTenAreStrictAndHalfOfThoseHaveTheDefaults(t *testing.T) {
	strict, usual := 0, 0
	for seed := range uint64(400) {
		drawn, err := harness.Drawn(randomWorld, seed, nil)
		if err != nil {
			t.Fatal(err)
		}
		has := func(text string) bool {
			return !slices.ContainsFunc(options(text), func(o harness.Option) bool { return !slices.Contains(drawn, o) })
		}
		if has("strict=true") {
			strict++
		}
		if has("strict=true " + defaults) {
			usual++
		}
	}
	if strict < 220 || strict > 260 || usual < strict*45/100 || usual > strict*6/10 {
		t.Errorf("of 400 worlds %d are strict, and %d of those have the defaults", strict, usual)
	}
}

func TestSettingsChooseTheClass(t *testing.T) {
	for seed := range uint64(20) {
		for set, want := range map[string]bool{
			"strict=true": true, "strict=true mode=dledger": true, "strict=true allAckInSyncStateSet=false": true,
			"strict=true mode=controller writeLeaseDuration=10s haMaxTimeSlaveNotCatchup=15s writeLeaseMarginMillis=2000": true, "mode=controller restartedElectionWaitMillis=1000": false,
			"strict=false": false, "dense=false": false, "mode=controller enableElectUncleanMaster=true": false,
		} {
			drawn, err := harness.Drawn(randomWorld, seed, options(set))
			if err != nil || slices.Contains(drawn, options("strict=true")[0]) != want {
				t.Fatalf("seed %d with %s: %v, %v", seed, set, err, drawn)
			}
		}
	}
	err := harness.Check(randomWorld, 1, options("strict=true mode=controller replicas=3 allAckInSyncStateSet=false inSyncReplicas=1"))
	if !errors.As(err, new(*harness.UnfitError)) || !strings.Contains(err.Error(), "inSyncReplicas=1 is outside the fault model") {
		t.Errorf("got %v", err)
	}
}

// runStrict runs steps that last 300 ms each in a strict world of three replicas.
func runStrict(t *testing.T, set string, texts ...string) *harness.Report {
	t.Helper()
	_, rep, err := harness.Execute(randomWorld, 1, harness.RunOptions{Plan: strictPlan(t, set, texts...)})
	if err != nil {
		t.Fatal(err)
	}
	return rep
}

func strictPlan(t *testing.T, set string, texts ...string) *sim.Plan {
	t.Helper()
	drawn, err := harness.Drawn(randomWorld, 1, options("strict=true groups=1 replicas=3 learners=0 workloads= pendingRate=0 pebble=false encore=false fileReservedTime=0 "+set))
	if err != nil {
		t.Fatal(err)
	}
	plan := &sim.Plan{Drill: randomWorld.ID, Seed: 1}
	for _, o := range drawn {
		plan.Set(o.Name, o.Value)
	}
	for _, text := range texts {
		plan.Faults = append(plan.Faults, &sim.Fault{Kind: sim.Action, Text: harness.ChainPrefix + text, For: 300e6})
	}
	return plan
}

func TestStrictPlanHasOnlyCountedEntries(t *testing.T) {
	for _, f := range []*sim.Fault{
		{Kind: sim.WipeDisk, Nodes: []string{"a1", "a2", "a3"}},
		{Kind: sim.Action, Text: harness.StagePrefix + "on Elected 0 0 power-loss @leader"},
		{Kind: sim.Action, Text: harness.ChainPrefix + "disk-rot a1"},
		{Kind: sim.Action, Text: harness.ChainPrefix + "rot-everywhere a1"},
	} {
		plan := strictPlan(t, defaults, "crash a1")
		plan.Faults = append(plan.Faults, f)
		if _, _, err := harness.Execute(randomWorld, 1, harness.RunOptions{Plan: plan}); err == nil || !strings.Contains(err.Error(), "cannot count") {
			t.Errorf("%s %s: %v", f.Kind, f.Text, err)
		}
	}
}

func TestStrictWorldsDrawOnlyCountedEntries(t *testing.T) {
	for seed := range uint64(200) {
		s := harness.Draw(prng.New(seed))
		s.Strict, s.Dense = true, true
		denseSetup(prng.New(seed), &s)
		for _, f := range randomFaults(harness.NewCast(&s, prng.New(seed))) {
			if !countable(f) {
				t.Fatalf("seed %d draws %s %s", seed, f.Kind, f.Text)
			}
		}
	}
}

func TestBudgetKeepsAWorldInsideTheModel(t *testing.T) {
	for name, c := range map[string]struct {
		set    string
		steps  []string
		struck string // the kinds of the faults that began
	}{
		"the next disk is lost once the group has healed": {defaults, []string{"reinstall a1", "reinstall a2", "reinstall a3", "gone @master/a"}, "reinstall reinstall reinstall crash"},
		"a floor of one loses no disk":                    {defaults + " minInSyncReplicas=1", []string{"reinstall a1", "power-loss @brokers/a"}, "power-loss"},
		"page caches keep their power":                    {defaults + " ackClass=received", []string{"power-loss @brokers/a"}, "crash"},
		"nor do they crash beside a lost disk":            {defaults + " ackClass=received", []string{"reinstall a1", "crash a2"}, "reinstall stop"},
		"a classic master keeps its disk":                 {"mode=classic", []string{"reinstall a1", "reinstall a2"}, "reinstall"},
		"controllers and clocks stay inside too":          {defaults, []string{"wipe-disk @controllers", "clock-freeze a1", "crash a1"}, "crash"},
		"wiped controllers are the one fault":             {defaults + " spareController=false", []string{"wipe-controllers @controllers", "disk-lies a1"}, "wipe-disk"},
	} {
		rep := runStrict(t, c.set, c.steps...)
		var struck []string
		for _, e := range rep.Timeline {
			if kind, _, _ := strings.Cut(e.What, " "); slices.Contains(append(sim.Kinds(), reinstall), sim.FaultKind(kind)) && !strings.HasSuffix(e.What, " ends") {
				struck = append(struck, strings.TrimSuffix(kind, "-silent"))
			}
		}
		if got := strings.Join(struck, " "); rep.Verdict != harness.Pass || got != c.struck {
			t.Errorf("%s: %s %s; struck %q, want %q", name, rep.Verdict, rep.Reason, got, c.struck)
		}
	}
}

func TestStrictWorldHasNoExcuse(t *testing.T) {
	const spoil sim.FaultKind = "spoil" // beyond the model, and past the budget
	actions[spoil] = func(c *chain, _ step) {
		for _, n := range c.resolve(brokers) {
			c.run.Operate(func() { c.run.Reinstall(n, 300e6) })
		}
	}
	defer delete(actions, spoil)
	for strict, want := range map[bool]harness.Verdict{true: harness.Fail, false: harness.Pass} {
		set := defaults
		if !strict {
			set += " strict=false dense=true"
		}
		if rep := runStrict(t, set, "spoil @brokers/a"); rep.Verdict != want || rep.Lost == 0 || (rep.LossAllowed == 0) != strict {
			t.Errorf("strict %v: %s %s; %d lost, %d allowed", strict, rep.Verdict, rep.Reason, rep.Lost, rep.LossAllowed)
		}
	}
}
