package simtest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"lockstep/sim/simtest"
)

// Each file is named PROTOCOL-SEED-HASH.plan. The release of its folder drew it, and ran it with that hash.
func TestReleasedPlansMakeTheSameRun(t *testing.T) {
	files, err := filepath.Glob("testdata/*/*.plan")
	if err != nil || len(files) == 0 {
		t.Fatal("no plans: ", err)
	}
	for _, file := range files {
		plan, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var hash string
		if strings.HasPrefix(filepath.Base(file), "raft-") {
			hash, err = simtest.HashOf(raftTest(noBug, 3, false), string(plan))
		} else {
			hash, err = simtest.HashOf(leaseTest(noBug), string(plan))
		}
		if err != nil || !strings.HasSuffix(file, "-"+hash+".plan") {
			t.Errorf("%s now has the hash %s: %v", file, hash, err)
		}
	}
}
