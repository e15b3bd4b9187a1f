package state

import (
	"testing"

	"lockstep/internal/feature"
)

// forked returns a state after n more forks in consecutive terms, as its snapshot restores it.
func forked(t *testing.T, s State, firstTerm, n uint64) State {
	t.Helper()
	for i := range n {
		s.NoteFork(firstTerm + i)
	}
	restored, err := DecodeState(s.Encode())
	if err != nil {
		t.Fatal(err)
	}
	restored.Check()
	return restored
}

func TestLineageContinuesOnlyItsOwnBranch(t *testing.T) {
	const most uint64 = maxForks + 3
	for shared := range most {
		trunk := forked(t, State{Level: feature.Lineage}, 1, shared)
		for own := range most {
			follower := forked(t, trunk, 100, own)
			for other := range most {
				leader := forked(t, trunk, 200, other)
				forgotten := other >= own+maxForks
				if got := leader.Lineage.MayContinue(follower.Lineage); got != (own == 0 || forgotten) {
					t.Fatalf("%d shared forks, %d own and %d others: %v", shared, own, other, got)
				}
			}
		}
	}
}

func TestForksBelowTheLevelAreNotCounted(t *testing.T) {
	s := State{Level: feature.Lineage - 1}
	s.NoteFork(7)
	if s.Lineage.Forks != 0 {
		t.Errorf("a snapshot would lose %+v", s.Lineage)
	}
}
