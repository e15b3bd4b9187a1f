package workload

import "testing"

func TestOnlyAnUnendedMessageMayFillThePendingOnes(t *testing.T) {
	answers := func(o outcome) exchange { return exchange{start: func(done func(outcome)) { done(o) }} }
	for name, c := range map[string]struct {
		exchanges int
		end       outcome
		want      bool
	}{
		"never sent":         {0, outcome{}, false},
		"sent and ended":     {2, outcome{}, false},
		"only sent":          {1, outcome{}, true},
		"its end is refused": {2, notYet("no master"), true},
	} {
		var l sdkLoad
		for _, x := range l.countUnended([]exchange{answers(outcome{}), answers(c.end)})[:c.exchanges] {
			x.start(func(outcome) {})
		}
		if got := l.mayHaveFilled(1); got != c.want || l.mayHaveFilled(64) {
			t.Errorf("%s: one place may be filled: %t, want %t; 64 places: %t", name, got, c.want, l.mayHaveFilled(64))
		}
	}
}
