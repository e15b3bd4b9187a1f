package model

import (
	"testing"

	"lockstep/internal/prng"
)

// A random walk over one queue lock while a master is replaced. The old master runs on, and any
// message may be late. It checks P22 for a silent master, and P27 for a lease that the set prolongs.

type overlapRules struct {
	confirmRenewal bool // a renewal waits for a confirmation that is younger than the request
	wholeSet       bool // every member of the set confirms
	fenceFirst     bool // an unclean election fences a member
	awaitLease     bool // and then waits for the length of a lease
}

const leaseSteps = 12

type overlapWalk struct {
	rules overlapRules
	now   int

	follows   [2]bool // the slaves confirm the old master
	confirmed [2]int  // as the old master knows it
	leaseEnd  int
	fencedAt  int // 0: no member is fenced

	successor string // "", "clean" or "unclean"
	asked     int    // when the first owner's request reached the old master; 0 none
	unlocked  bool   // the first owner gave the lock up on the successor before it asked
}

func (w *overlapWalk) confirmation() int {
	if w.rules.wholeSet {
		return min(w.confirmed[0], w.confirmed[1])
	}
	return max(w.confirmed[0], w.confirmed[1])
}

// step reports whether the lock has two owners.
func (w *overlapWalk) step(rnd *prng.Source) bool {
	w.now++
	switch i := rnd.Intn(2); rnd.Intn(12) {
	case 0:
		if w.successor == "" && rnd.Chance(1, 4) { // the winner closes its stream before it is promoted
			w.follows[i], w.successor = false, "clean"
		}
	case 1:
		if w.fencedAt == 0 && rnd.Chance(1, 2) {
			w.follows[i], w.fencedAt = false, w.now
		}
	case 2:
		fenced := w.fencedAt > 0 && (!w.rules.awaitLease || w.now >= w.fencedAt+leaseSteps)
		if w.successor == "" && w.now > leaseSteps && (fenced || !w.rules.fenceFirst) {
			w.successor = "unclean"
		}
	case 3: // a clean successor knows the lock, so a rival gets it only after an unlock
		w.asked, w.unlocked = w.now, w.successor == "clean"
	case 4, 5:
		if w.asked > 0 && w.now < w.leaseEnd && (!w.rules.confirmRenewal || w.confirmation() >= w.asked) {
			return w.unlocked
		}
	default:
		if w.follows[i] {
			w.confirmed[i] = w.now
			w.leaseEnd = max(w.leaseEnd, w.confirmation()+leaseSteps)
		}
	}
	return w.successor == "unclean" && w.now < w.leaseEnd // it may not know the lock at all
}

func TestOneLockOwnerNeedsEachRule(t *testing.T) {
	all := overlapRules{true, true, true, true}
	for _, rules := range []overlapRules{all, {false, true, true, true}, {true, false, true, true}, {true, true, false, true}, {true, true, true, false}} {
		two, elected := false, map[string]int{}
		for seed := uint64(0); seed < 3000 && !two; seed++ {
			w, rnd := overlapWalk{rules: rules, follows: [2]bool{true, true}, leaseEnd: leaseSteps}, prng.New(seed)
			for w.now < 100 && !two {
				two = w.step(rnd)
			}
			elected[w.successor]++
		}
		if two == (rules == all) || rules == all && min(elected["clean"], elected["unclean"]) < 100 {
			t.Errorf("%+v: two owners is %v, after the elections %v", rules, two, elected)
		}
	}
}
