package simtest_test

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"testing"

	"lockstep/sim/simtest"
)

func wantFound[M any](t *testing.T, name string, test simtest.Test[M], finding string) {
	t.Run(name, func(t *testing.T) {
		seeds, findings := simtest.FailingSeeds(test, 1, 100, 1)
		if len(seeds) == 0 || !strings.Contains(findings[0], finding) {
			t.Fatalf("want %q within 100 seeds, got %q", finding, findings)
		}
		t.Logf("seed %d: %s", seeds[0], findings[0])
	})
}

func TestPlantedBugsAreFoundWithin100Seeds(t *testing.T) {
	for b, finding := range map[bug]string{
		voteNotPersisted: "both lead", termNotPersisted: "both lead", staleRead: "reads", commitsOldTerm: "another entry",
		longestLogWins: "another entry", writesInPlace: "not-running", noDirectorySync: "world/", truncatesOnAppend: "",
		countsLateVote: "world/invariant", readsByWallClock: "reads",
	} {
		wantFound(t, string(b), raftTest(b, 3, false), finding)
	}
	wantFound(t, string(countsVoteTwice), raftTest(countsVoteTwice, 5, false), "world/")
	wantFound(t, "vote not persisted, without Role", raftTest(voteNotPersisted, 3, true), "both lead")
	wantFound(t, "stale read, without Role", raftTest(staleRead, 3, true), "reads")
	for _, b := range []bug{leaseFromAnswer, leaseForgotten, leaseByWallClock, oldRelease} {
		wantFound(t, string(b), leaseTest(b), "holds the lease")
	}
}

// This bug needs a fast clock, a long partition, and a request within some 80 ms.
func TestANarrowBugIsFoundWithin1000Seeds(t *testing.T) {
	seeds, _ := simtest.FailingSeeds(leaseTest(leaseWithoutSlack), 1, 1000, 1)
	if len(seeds) == 0 {
		t.Errorf("%s: not found", leaseWithoutSlack)
	}
	t.Log("seed", seeds)
}

func TestCorrectProtocolsPass(t *testing.T) {
	t.Run("raft", func(t *testing.T) { raftTest(noBug, 3, false).Run(t) })
	t.Run("raft with read leases", func(t *testing.T) {
		test := raftTest(readsUnderLease, 3, false)
		test.Seeds = 30
		test.Run(t)
	})
	t.Run("lease", func(t *testing.T) { leaseTest(noBug).Run(t) })
}

func failure(t *testing.T, err error) *simtest.Failure {
	t.Helper()
	f, found := errors.AsType[*simtest.Failure](err)
	if !found {
		t.Fatalf("want a failure, got %v", err)
	}
	return f
}

func wantInFile(t *testing.T, file string, wants ...string) {
	t.Helper()
	text, err := os.ReadFile(file)
	for _, want := range wants {
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}
}

func TestPlansShrinkToTheirCause(t *testing.T) {
	t.Run("stale read", func(t *testing.T) {
		test := raftTest(staleRead, 3, false)
		test.Out = t.TempDir()
		f := failure(t, test.Search(t))
		if f.Faults != 1 {
			t.Errorf("one partition is enough, got %v", f)
		}
		wantInFile(t, f.Timeline, "<h1>"+t.Name()+" seed "+strconv.FormatUint(f.Seed, 10)+":", `<path class="message"`, `<rect class="sync"`)
	})
	t.Run("old release", func(t *testing.T) {
		test := leaseTest(oldRelease)
		test.Out = t.TempDir()
		f := failure(t, test.Search(t))
		if f.Faults != 1 {
			t.Errorf("one late message is enough, got %v", f)
		}
		wantInFile(t, f.Timeline, `<path class="late"`)
	})
}
