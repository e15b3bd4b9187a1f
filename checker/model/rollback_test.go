package model

import (
	"slices"
	"testing"
)

func TestRolledBackDiskLosesNothing(t *testing.T) {
	const n = 3000
	at, w, acks, elections := walks(RollingBack(All()), 1, n)
	if at != 0 {
		t.Fatalf("seed %d: %s\n%q", at, w.Loss, w.Trace)
	}
	if acks < n/2 || elections < n/4 {
		t.Errorf("vacuous: %d acknowledgements, %d elections", acks, elections)
	}
}

func TestEachWitnessRuleIsNeeded(t *testing.T) {
	for name, off := range map[string]func(*Rules){
		"a witness":                        func(r *Rules) { r.AwaitWitness = false },
		"an evicted replica is no witness": func(r *Rules) { r.SetWitness = false },
	} {
		rules := RollingBack(All())
		off(&rules)
		if at, _, _, _ := walks(rules, 1, 20000); at == 0 {
			t.Errorf("nothing is lost without the rule %q", name)
		}
	}
}

// disk is what a member of the set returns with after all have crashed.
type disk int

const (
	whole disk = iota
	rolledBack
	wiped
	gone // never returns
)

// afterBlackout lets the members return in an order, and gives the winner's disk. Each returns
// before the wait is over. If wait is false, two reports are enough at once.
func afterBlackout(order []disk, floor int, wait bool) (winner disk, elected bool) {
	var here []disk
	for _, d := range order {
		if d != gone {
			here = append(here, d)
		}
		intact := len(here) - count(here, wiped)
		if intact > 0 && (len(here) == len(order) || !wait && intact >= 2) {
			return slices.Min(here), true
		}
	}
	if len(here) < floor || count(here, wiped) == len(here) { // the wait is over
		return gone, false
	}
	return slices.Min(here), true
}

func count(disks []disk, d disk) (n int) {
	for _, x := range disks {
		if x == d {
			n++
		}
	}
	return n
}

// Every order of every combination: one whole disk that returns is enough, if enough members
// return for a write. Without the wait, two rolled-back disks vouch for each other.
func TestEveryOrderOfReturn(t *testing.T) {
	lostWithoutWait := 0
	for n := range 4 * 4 * 4 {
		order := []disk{disk(n % 4), disk(n / 4 % 4), disk(n / 16)}
		for floor := 1; floor <= 2 && slices.Contains(order, whole); floor++ {
			winner, elected := afterBlackout(order, floor, true)
			if writable := len(order)-count(order, gone) >= floor; elected != writable || elected && winner != whole {
				t.Errorf("%v, floor %d: elected %v, a disk of kind %d", order, floor, elected, winner)
			}
			if winner, elected := afterBlackout(order, floor, false); elected && winner != whole {
				lostWithoutWait++
			}
		}
	}
	if lostWithoutWait == 0 {
		t.Error("nothing is lost without the wait")
	}
}
