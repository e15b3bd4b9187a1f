package model

import "testing"

func TestSuccessorHoldsLateAcknowledgements(t *testing.T) {
	for floor := 1; floor <= Brokers; floor++ {
		rules, late := All(), 0
		rules.MinInSync = floor
		for seed := range uint64(2000) {
			w := Run(seed, rules, steps)
			if w.Loss != "" {
				t.Fatalf("floor %d, seed %d: %s\n%q", floor, seed, w.Loss, w.Trace)
			}
			late += w.LateAcks
		}
		if late < 100 {
			t.Errorf("floor %d is vacuous: %d acknowledgements by deposed masters", floor, late)
		}
	}
}

func TestEachEarlyElectionRuleIsNeeded(t *testing.T) {
	count, upstream := Counting(2), All()
	count.SkipLease, upstream.KeepUpstream = true, true
	for name, rules := range map[string]Rules{"a count policy waits for the lease": count, "the winner closes its upstream": upstream} {
		if at, _, _, _ := walks(rules, 1, 20000); at == 0 {
			t.Errorf("nothing is lost without the rule %q", name)
		}
	}
}
