package simtest_test

import (
	"os"
	"testing"
)

func TestWorkersLeaveNoTemporaryFolders(t *testing.T) {
	tmp := os.Getenv("SIMTEST_TEST_TMP") // a worker keeps the folder that it was given
	if tmp == "" {
		tmp = t.TempDir()
		t.Setenv("SIMTEST_TEST_TMP", tmp)
		t.Setenv("TMPDIR", tmp)
		t.Setenv("GOTMPDIR", tmp)
	}
	if err := atStart(t, func(*intEnv, *error) {}).Search(t); err != nil { // each worker calls t.TempDir too
		t.Fatal(err)
	}
	left, err := os.ReadDir(tmp)
	if err != nil {
		t.Fatal(err)
	}
	if len(left) > 0 {
		t.Errorf("the workers have left %v", left)
	}
}
