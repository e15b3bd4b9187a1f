package model

import "testing"

func TestCountPolicyLosesNothing(t *testing.T) {
	const n = 5000
	for floor := 1; floor <= Brokers; floor++ {
		rules := Counting(2)
		rules.MinInSync = floor
		at, w, acks, elections := walks(rules, 1, n)
		if at != 0 {
			t.Fatalf("floor %d, seed %d: %s\n%q", floor, at, w.Loss, w.Trace)
		}
		if acks < n/2 || elections < n/2 {
			t.Errorf("floor %d is vacuous: %d acknowledgements, %d elections", floor, acks, elections)
		}
	}
}

func TestEachCountRuleIsNeeded(t *testing.T) {
	for name, off := range map[string]func(*Rules){
		"read quorum":           func(r *Rules) { r.ReadQuorum = false },
		"intact witnesses":      func(r *Rules) { r.IntactWitness = false },
		"a shrink keeps copies": func(r *Rules) { r.KeepCopies = false },
	} {
		rules := Counting(2)
		off(&rules)
		if at, _, _, _ := walks(rules, 1, 20000); at == 0 {
			t.Errorf("nothing is lost without the rule %q", name)
		}
	}
}
