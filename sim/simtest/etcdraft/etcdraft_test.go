package etcdraft

import (
	"path/filepath"
	"testing"
)

func TestRaft(t *testing.T) {
	test := Test(Options{})
	test.Seeds = 20 // SIMTEST_SEEDS=1..2000 is the full sweep
	test.Run(t)
}

// Each of these plans fails if the fix that docs/simtest.md names is taken out of etcd-raft.
func TestHistoriesOfFixedBugs(t *testing.T) {
	for _, name := range []string{"promoted-learner", "old-term", "unapplied-changes"} {
		t.Run(name, func(t *testing.T) { Test(Options{}).Replay(t, filepath.Join("testdata", name+".plan")) })
	}
}
