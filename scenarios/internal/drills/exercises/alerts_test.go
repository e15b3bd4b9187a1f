package exercises

import (
	"os"
	"slices"
	"strings"
	"testing"

	"lockstep/internal/health"
	"lockstep/scenarios/internal/harness"
)

func TestAlertRulesAreTheShippedOnes(t *testing.T) {
	text, err := os.ReadFile("../../../../deploy/monitoring/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	for _, rule := range alertRules {
		_, shipped, _ := strings.Cut(string(text), "- alert: "+rule.name+"\n")
		shipped, _, _ = strings.Cut(shipped, "annotations:")
		if !strings.Contains(shipped, rule.expression) || !strings.Contains(shipped, "for: "+rule.after+"\n") {
			t.Errorf("%s does not fire after %s of %s:\n%s", rule.name, rule.after, rule.expression, shipped)
		}
	}
	for state, want := range map[health.State]int{health.Slow: 1, health.Degraded: 2, health.NoSafeSuccessor: 3, health.Unwritable: 4} {
		if got := state.Severity(); got != want {
			t.Errorf("lockstep_group_state is %d for %s, and the rules expect %d", got, state, want)
		}
	}
}

func TestDiskExercisesNameTheirAlert(t *testing.T) {
	for want, e := range map[string]exercise{"LockstepGroupDegraded": slowDisk, "LockstepDiskFilling": fullDisk} {
		r, rep, err := harness.Execute(e.build(), 1, harness.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(rep.Assertions, func(a harness.AssertionMade) bool { return a.Name == alertIsDue })
		if made := rep.Assertions[i]; !made.Holds || !strings.Contains(made.Note, want) {
			t.Errorf("%s: %+v, want %s", e.id, made, want)
		}
		log := harness.State[scrapes](r).all
		for k := range log {
			log[k] = scrape{at: log[k].at, state: health.Healthy}
		}
		log[len(log)/2].state = health.Slow // a moment fires nothing
		if got := r.Drill.Assertions[i].Check(r); got == "" || got == harness.Moot {
			t.Errorf("%s: a healthy group gives %q", e.id, got)
		}
	}
}

func TestKeepsChanging(t *testing.T) {
	states := map[rune]health.State{'.': health.Healthy, 's': health.Slow, 'd': health.Degraded, 'u': health.Unwritable}
	for text, want := range map[string]bool{
		"..ss...ss.": true, "..suuuuudd": true, "..su......": false, "..sudddddd": false, "..........": false, "": false,
	} {
		var during []scrape
		for _, letter := range text {
			during = append(during, scrape{state: states[letter]})
		}
		if got := keepsChanging(during); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}
