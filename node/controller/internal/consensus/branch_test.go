package consensus

import (
	"math"
	"testing"
)

// Two branches rarely skip to one term, and the terms last for a million skips.
func TestSkipsAreWideAndLast(t *testing.T) {
	if got := skipSpread(10); got < 1<<19 {
		t.Errorf("the first skip is drawn from %d terms", got)
	}
	term, skips := uint64(1), 0
	for ; term < math.MaxUint32; skips++ {
		term += leastSkip + skipSpread(term)/2
	}
	if skips < 1_000_000 {
		t.Errorf("the terms last for %d skips", skips)
	}
}

func TestRecoveryPassesTheSkipsOfTheLostControllers(t *testing.T) {
	for _, known := range []uint64{0, 7, 5_000_000, wideTerms} {
		lost := known
		for range 32 {
			lost += leastSkip + skipSpread(lost)
		}
		if got := termAfterLoss(known); got <= lost {
			t.Errorf("a backup of term %d leads to %d, and brokers may know %d", known, got, lost)
		}
	}
}
