//go:build raft36

package etcdraft

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"lockstep/sim/simtest"
	"lockstep/sim/simtest/etcdraft"
)

// TestFindsAStaleRead passes if the search finds the bug.
func TestFindsAStaleRead(t *testing.T) {
	test := etcdraft.Test(etcdraft.Options{})
	test.Seeds = 300
	err := test.Search(t)
	failure, found := errors.AsType[*simtest.Failure](err)
	if !found || !strings.Contains(failure.Finding, "serves a stale read") {
		t.Fatalf("want a stale read, got %v", err)
	}
	fmt.Println(failure)
}
