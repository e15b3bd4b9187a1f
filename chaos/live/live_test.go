package live

import (
	"strings"
	"testing"

	"lockstep/checker"
	"lockstep/internal/prng"
	"lockstep/internal/sample"
	"lockstep/scenarios"
	"lockstep/sim"
)

// testPace keeps all drills of the tests within a minute on two cores. A run that a busy
// computer held up is made again at a slower pace.
const testPace = 8

func TestA1(t *testing.T)         { passes(t, "A1") }
func TestA3(t *testing.T)         { passes(t, "A3") }
func TestA4(t *testing.T)         { passes(t, "A4") }
func TestIdleRejoin(t *testing.T) { passes(t, "P-idle-rejoin") }

// passes runs a drill, which must end in the verdict it has in the simulator.
func passes(t *testing.T, name string) {
	if name != "A3" && sample.DepthOf(t) < sample.Nightly {
		t.Skip("the sample of live drills is A3")
	}
	t.Parallel()
	d, err := scenarios.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	rep, err := Run(d, 1, Settings{Dir: t.TempDir(), Pace: testPace})
	if err != nil {
		t.Fatal(err)
	}
	if rep.Verdict != scenarios.Pass {
		t.Errorf("verdict %s, the computer stood still for %d ms: %s", rep.Verdict, rep.StallMillis, strings.Join(rep.Findings, "\n"))
	}
	if rep.Host != "live" || rep.Pace < 1 || rep.Pace > testPace || rep.Acknowledged == 0 || len(rep.Roles) == 0 || len(rep.Timeline) == 0 {
		t.Errorf("the report says host %q, pace %d, %d acknowledged, %d changes of roles, %d faults",
			rep.Host, rep.Pace, rep.Acknowledged, len(rep.Roles), len(rep.Timeline))
	}
	if want := "drill live " + name + " --seed 1"; !strings.Contains(rep.Repeat("drill"), want) {
		t.Errorf("it is repeated by %q, want %q in it", rep.Repeat("drill"), want)
	}
}

// TestAssertionsCanFail runs a drill whose clause does not hold and one whose plan
// cannot come true: neither may pass.
func TestAssertionsCanFail(t *testing.T) {
	base, err := scenarios.Find("S0")
	if err != nil {
		t.Fatal(err)
	}
	quiet := func(_ *prng.Source, s *scenarios.Setup) {
		*s = scenarios.StandardSetup()
		s.Groups, s.Replicas, s.Controllers, s.Namesrvs = 1, 2, 1, 1
	}
	for name, d := range map[string]*scenarios.Drill{
		"assertion": {ID: "T1", Pin: quiet, Chaos: 1e9, Assertions: []scenarios.Assertion{{Name: "never", Check: func(r *scenarios.Run) string {
			if len(r.Judge.AckLog) == 0 {
				return ""
			}
			return "there were acknowledgements"
		}}}},
		"loss": {ID: "T2", Pin: quiet, Chaos: 30e9, Assertions: base.Assertions[:1], Faults: func(*scenarios.Cast) []*sim.Fault {
			return []*sim.Fault{scenarios.Strike(sim.CrashExit, scenarios.At(1e9), 10e9, "@master/a")}
		}},
		"plan": {ID: "T3", Pin: quiet, Chaos: 1e9, Faults: func(*scenarios.Cast) []*sim.Fault {
			return []*sim.Fault{{Kind: sim.CrashExit, Nodes: []string{"nobody"}, When: scenarios.At(0)}}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rep, err := Run(d, 1, Settings{Dir: t.TempDir(), Pace: testPace})
			if err != nil {
				t.Fatal(err)
			}
			if rep.Verdict != scenarios.Fail {
				t.Fatalf("verdict %s: %s", rep.Verdict, rep.Reason)
			}
		})
	}
}

// TestPure: a drill without nodes has the verdict that it has in the simulator, and no
// directory is made for it.
func TestPure(t *testing.T) {
	checks := func(found ...checker.Finding) *scenarios.Drill {
		return &scenarios.Drill{ID: "T4", Pure: func(*prng.Source) (int, []checker.Finding) { return 1, found }}
	}
	decide, err := scenarios.Find("C3")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		d    *scenarios.Drill
		want scenarios.Verdict
	}{{checks(), scenarios.Pass}, {checks(checker.Finding{Name: "wrong"}), scenarios.Fail}, {decide, scenarios.Pass}} {
		rep, err := Run(c.d, 1, Settings{Dir: "/nowhere"})
		if err != nil {
			t.Fatal(err)
		}
		_, sim, err := scenarios.Execute(c.d, 1, scenarios.RunOptions{})
		if err != nil || rep.Host != "pure" || rep.Verdict != c.want || rep.Verdict != sim.Verdict || rep.Hash != sim.Hash {
			t.Errorf("%s: %+v, in the simulator %+v, %v", c.d.ID, rep, sim, err)
		}
	}
}

func TestBadOptions(t *testing.T) {
	for name, o := range map[string]Options{
		"no plan":      {Dir: "x"},
		"no directory": {Plan: &sim.Plan{}},
		"backwards":    {Dir: "x", Plan: &sim.Plan{}, Pace: -1},
		"too fast":     {Dir: "x", Plan: &sim.Plan{}, Pace: maxPace + 1},
	} {
		if _, err := New(o); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// TestDisturbed: a stall of the computer excuses what is about times, and nothing else.
func TestDisturbed(t *testing.T) {
	for name, c := range map[string]struct {
		rep  scenarios.Report
		want bool
	}{
		"late":              {scenarios.Report{Findings: []string{"assertion/elected within one scan at 1.000s: late"}}, true},
		"quiet":             {scenarios.Report{Findings: []string{"queue/vacuous at 1.000s: few"}}, true},
		"not held up":       {scenarios.Report{StallMillis: -1, Findings: []string{"assertion/x at 1.000s: late"}}, false},
		"the ledger":        {scenarios.Report{Findings: []string{"ledger/lost at 1.000s: k"}}, false},
		"late and more":     {scenarios.Report{Findings: []string{"assertion/x at 1.000s: late", "invariant/two-writers at 1.000s: a"}}, false},
		"a loss":            {scenarios.Report{Findings: []string{"assertion/" + scenarios.NoLoss + " at 1.000s: 1 lost"}}, false},
		"another loss":      {scenarios.Report{Lost: 2, LossAllowed: 2, Findings: []string{"assertion/no loss under all-ack at 1.000s: 2 lost"}}, false},
		"an unexpected one": {scenarios.Report{Lost: 2, LossAllowed: 2, Findings: []string{"assertion/loss as predicted at 1.000s: 2 lost"}}, false},
		"a missing one":     {scenarios.Report{Findings: []string{"assertion/loss as predicted at 1.000s: 0 lost"}}, true},
		"a hidden one":      {scenarios.Report{Findings: []string{"assertion/a gateway hides no loss at 1.000s: k"}}, false},
		"counted losses":    {scenarios.Report{Lost: 2, LossAllowed: 1, Findings: []string{"assertion/x at 1.000s: late"}}, false},
		"allowed by policy": {scenarios.Report{Lost: 2, LossAllowed: 2, Findings: []string{"assertion/x at 1.000s: late"}}, true},
	} {
		c.rep.Verdict = scenarios.Fail
		c.rep.StallMillis += stall.Milliseconds()
		if got := disturbed(&c.rep); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
