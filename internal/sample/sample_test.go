package sample

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

type recorder struct {
	*testing.T
	failure string
}

func (r *recorder) Fatalf(format string, args ...any) { r.failure = fmt.Sprintf(format, args...) }

func sampleAt(t *testing.T, depth string, cases []int) []int {
	t.Setenv(leftOutVariable, "")
	t.Setenv(depthVariable, depth)
	return Of(t, 10, cases, Printed)
}

func numbers(from, to int) (list []int) {
	for n := from; n < to; n++ {
		list = append(list, n)
	}
	return list
}

func TestEachDepthIncludesTheOneBefore(t *testing.T) {
	all := numbers(0, 1000)
	quick, ci := sampleAt(t, "1", all), sampleAt(t, "2", all)
	if len(quick) != 1 || !slices.Contains(ci, quick[0]) || len(ci) < 70 || len(ci) > 130 {
		t.Errorf("make test takes %v, and CI %v", quick, ci)
	}
	if !slices.Equal(sampleAt(t, "", all), ci) || !slices.Equal(sampleAt(t, "3", all), all) {
		t.Error("want CI's sample by default, and every case at depth 3")
	}
}

func TestNewCasesReshuffleNothing(t *testing.T) {
	before, after := sampleAt(t, "2", numbers(0, 1000)), sampleAt(t, "2", numbers(-3, 1000))
	if after = slices.DeleteFunc(after, func(n int) bool { return n < 0 }); !slices.Equal(before, after) {
		t.Errorf("%v became %v", before, after)
	}
}

func TestEmptySampleAndUnknownDepthFail(t *testing.T) {
	r := &recorder{T: t}
	t.Setenv(depthVariable, "2")
	Of(r, 1<<40, numbers(0, 3), Printed)
	if !strings.Contains(r.failure, "none of the 3 cases") {
		t.Errorf("an empty sample: %q", r.failure)
	}
	t.Setenv(depthVariable, "4")
	DepthOf(r)
	if !strings.Contains(r.failure, "write 1, 2 or 3") {
		t.Errorf("depth 4: %q", r.failure)
	}
}

func TestCILearnsWhatWasLeftOut(t *testing.T) {
	path := filepath.Join(t.TempDir(), "left-out")
	t.Setenv(leftOutVariable, path)
	t.Setenv(depthVariable, "1")
	t.Run("case", func(t *testing.T) { LeaveToCI(t) })
	if got, err := os.ReadFile(path); err != nil || !strings.HasSuffix(string(got), "sample\tTestCILearnsWhatWasLeftOut\n") {
		t.Errorf("%q, %v", got, err)
	}
}
