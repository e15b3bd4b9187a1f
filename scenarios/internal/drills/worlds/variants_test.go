package worlds

import (
	"slices"
	"strings"
	"testing"

	"lockstep/scenarios/internal/harness"
)

func TestWorldsSpreadOverTheVariants(t *testing.T) {
	const worlds = 400
	seen := map[harness.Option]int{}
	countLeaseQuorum := 0
	for seed := range uint64(worlds) {
		options, err := harness.Drawn(randomWorld, seed, nil)
		if err != nil {
			t.Fatal(err)
		}
		has := func(name, value string) bool {
			return slices.Contains(options, harness.Option{Name: name, Value: value})
		}
		if has("allAckInSyncStateSet", "false") && !has("writeLease", "off") && has("controllers", "3") {
			countLeaseQuorum++
		}
		for _, o := range options {
			seen[o]++
		}
	}
	if countLeaseQuorum < worlds/12 {
		t.Errorf("%d of %d worlds have a count policy, a lease and three controllers", countLeaseQuorum, worlds)
	}
	for _, o := range [][2]string{{"zones", "3"}, {"groups", "2"}, {"learners", "1"}, {"clientProfile", "java"}, {"clientProfile", "go"},
		{"holdFeatureLevel", "true"}, {"enableElectUncleanMaster", "true"}, {"spareController", "true"}} {
		if n := seen[harness.Option{Name: o[0], Value: o[1]}]; n < worlds/100 {
			t.Errorf("%d of %d worlds have %s=%s", n, worlds, o[0], o[1])
		}
	}
}

// TestWorkloadsReachEveryPromise: a workload whose requests are all refused would pass unnoticed.
func TestWorkloadsReachEveryPromise(t *testing.T) {
	steady, err := harness.Find("S0")
	if err != nil {
		t.Fatal(err)
	}
	var set []harness.Option
	for _, o := range strings.Fields("groups=1 rate=6 pendingRate=8 rootUser=true pebble=false controllerSnapshotEntries=3 workloads=batches,locks,registers,requests,tables") {
		name, value, _ := strings.Cut(o, "=")
		set = append(set, harness.Option{Name: name, Value: value})
	}
	_, rep, err := harness.Execute(steady, 1, harness.RunOptions{Settings: set})
	if err != nil || rep.Verdict != harness.Pass {
		t.Fatalf("%v, %+v", err, rep)
	}
	for _, name := range []string{"send", "recall", "transaction decision", "send-back", "offset commit", "offset reset", "lock", "topic update", "topic deletion",
		"group update", "group deletion", "user change", "settings change", "Raft", "snapshot"} {
		if rep.Marks["promise kept: "+name] == 0 {
			t.Errorf("no promise of the kind %q was checked", name)
		}
	}
	if rep.Marks["register swapped"] == 0 || rep.Marks["batch read back"] == 0 {
		t.Errorf("marks: %v", rep.Marks)
	}
}

func TestUnknownWorkloadIsRefused(t *testing.T) {
	err := harness.Check(randomWorld, 1, []harness.Option{{Name: "workloads", Value: "locks,lokcs"}})
	if err == nil || !strings.Contains(err.Error(), `no workload is called "lokcs"; there are application, batches`) {
		t.Errorf("got %v", err)
	}
}
