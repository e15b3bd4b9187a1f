package main

import (
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lockstep/scenarios"
	"lockstep/scenarios/sweep"
)

// seedsOf lists the seeds that a sweep of random worlds would run.
func seedsOf(t *testing.T, f sweepFlags) (seeds []uint64) {
	t.Helper()
	f.drill = []string{randomWorld}
	next, total, err := f.jobsOf(io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	for job, ok := next(); ok; job, ok = next() {
		seeds = append(seeds, job.Seed)
	}
	if len(seeds) != total || f.out.shard.Runs != total {
		t.Errorf("%d runs; planned were %d, and the shard says %d", len(seeds), total, f.out.shard.Runs)
	}
	return seeds
}

func TestWithSelectsTheSeedsWhosePlanHasTheVerb(t *testing.T) {
	d, err := scenarios.Find(randomWorld)
	if err != nil {
		t.Fatal(err)
	}
	want := map[string][]uint64{}
	for seed := uint64(1); seed <= 60; seed++ {
		plan, err := scenarios.PlanOf(d, seed, scenarios.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		text := plan.Format()
		workloads, _ := plan.Setting("workloads")
		rots, locks := strings.Contains(text, " rot-record "), strings.Contains(workloads, "locks")
		for verbs, has := range map[string]bool{"rot-record": rots, "locks": locks, "locks,rot-record": rots && locks,
			"crash-silent": strings.Contains(text, "crash-silent ")} {
			if has {
				want[verbs] = append(want[verbs], seed)
			}
		}
	}
	if len(want) != 4 {
		t.Fatalf("the seeds have only %v", want)
	}
	for verbs, seeds := range want {
		if got := seedsOf(t, sweepFlags{seeds: "1..60", with: strings.Split(verbs, ",")}); !slices.Equal(got, seeds) {
			t.Errorf("--with %s: %v, want %v", verbs, got, seeds)
		}
	}
	locks := []string{"locks"}
	first := seedsOf(t, sweepFlags{with: locks, runs: 5, shard: "1/2"})
	second := seedsOf(t, sweepFlags{with: locks, runs: 5, shard: "2/2", seeds: "1"})
	if got := slices.Sorted(slices.Values(append(first, second...))); len(first) != 3 || !slices.Equal(got, want["locks"][:5]) {
		t.Errorf("the shards of five runs are %v and %v", first, second)
	}
	if got := seedsOf(t, sweepFlags{seeds: "1..99999999", with: locks, runs: 5}); !slices.Equal(got, want["locks"][:5]) {
		t.Errorf("five runs of a wide range are %v", got)
	}
	if got := seedsOf(t, sweepFlags{seeds: "7..9", runs: 5}); !slices.Equal(got, []uint64{7, 8, 9}) {
		t.Errorf("--runs passes the last seed: %v", got)
	}
}

func TestWithRefusesWhatSelectsNothing(t *testing.T) {
	for words, want := range map[string]string{
		"--drill R --seeds 1..9 --with disk-lie":                   "disk-full, disk-lies,",
		"--drill R --seeds 1..9 --with=":                           "workloads: application, batches,",
		"--drill R --seeds 1..9 --with fork-record,rot-everywhere": "no plan of seeds 1..9 has that",
		"--drill R --seeds 1..99999999 --with locks":               "add --runs N",
		"--drill R --runs 0":                                       "--runs 0",
	} {
		if _, err := executeWords(sweepCommand(), words); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", words, err)
		}
	}
}

func TestMergeTellsSituationsApart(t *testing.T) {
	var files []string
	for i, verb := range []string{"locks", "cut"} {
		f := sweepFlags{drill: []string{randomWorld}, with: []string{verb}, runs: 2, shard: []string{"1/2", "2/2"}[i]}
		if _, _, err := f.jobsOf(io.Discard); err != nil {
			t.Fatal(err)
		}
		f.out.file = filepath.Join(t.TempDir(), "r.jsonl")
		files = append(files, f.out.file)
		if err := errors.Join(f.out.open(), f.out.write(&scenarios.Report{Drill: randomWorld, Seed: uint64(i), Verdict: scenarios.Pass}), f.out.close()); err != nil {
			t.Fatal(err)
		}
	}
	if err := sweep.Merge(files, func(*scenarios.Report) {}); err == nil || !strings.Contains(err.Error(), "different sweeps") {
		t.Errorf("the problem is %v", err)
	}
}
