package model

import (
	"strings"
	"testing"
)

func TestControllerRecoveryLosesNothing(t *testing.T) {
	for name, rules := range map[string]Rules{"all in sync": All(), "two of three": Counting(2)} {
		rebuilt := 0
		for seed := range uint64(1000) {
			w := Run(seed, Recovering(rules), 3*steps)
			if w.Loss != "" {
				t.Fatalf("%s, seed %d: %s\n%q", name, seed, w.Loss, w.Trace)
			}
			rebuilt += w.Rebuilt
		}
		if rebuilt < 100 {
			t.Errorf("%s is vacuous: %d elections after a recovery", name, rebuilt)
		}
	}
}

func TestEachControllerRecoveryRuleIsNeeded(t *testing.T) {
	for _, c := range []struct {
		name string
		off  func(*Rules)
		want string
	}{
		{"discard the set", func(r *Rules) { r.DiscardSet = false }, "is lost"},
		{"skip epochs", func(r *Rules) { r.SkipEpochs = false }, "twice"},
		{"wait for the lease", func(r *Rules) { r.AwaitLease = false }, "is lost"},
		{"wait for all replicas", func(r *Rules) { r.AwaitAll = false }, "is lost"},
	} {
		rules := Recovering(All())
		c.off(&rules)
		at, w, _, _ := walks(rules, 1, 20000)
		if !strings.Contains(w.Loss, c.want) {
			t.Errorf("without the rule %q: loss %q, want %q", c.name, w.Loss, c.want)
		}
		t.Logf("%s: walk %d: %s", c.name, at, w.Loss)
	}
}
