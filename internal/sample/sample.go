// Package sample decides how many of its cases a costly test runs. One switch, LOCKSTEP_DEPTH, has three depths:
//
//	1  "make test": one case of each test that starts daemons, sweeps seeds or enumerates
//	2  CI, and a plain "go test": the share that the test names
//	3  the nightly: every case
//
// A case is taken by the hash of its name, so a new case changes nothing for the others. Each depth
// includes the cases of the one before.
package sample

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"lockstep/internal/prng"
)

// Depth is how thoroughly tests run.
type Depth int

// The depths.
const (
	Quick Depth = 1 + iota
	CI
	Nightly
)

const (
	depthVariable = "LOCKSTEP_DEPTH"
	// leftOutVariable names a file. A test that leaves cases to CI appends its folder and name to it.
	leftOutVariable = "LOCKSTEP_LEFT_OUT"
)

// T is the part of testing.TB that a sample needs.
type T interface {
	Helper()
	Name() string
	Fatalf(format string, args ...any)
	Skip(args ...any)
}

// DepthOf returns the depth for a test. At Quick it notes that CI must run the test again.
func DepthOf(t T) Depth {
	t.Helper()
	text := cmp.Or(os.Getenv(depthVariable), strconv.Itoa(int(CI)))
	n, err := strconv.Atoi(text)
	depth := Depth(n)
	if err != nil || depth < Quick || depth > Nightly {
		t.Fatalf("%s=%s: write 1, 2 or 3", depthVariable, text)
	}
	if path := os.Getenv(leftOutVariable); depth == Quick && path != "" {
		if err := noteLeftOut(path, t.Name()); err != nil {
			t.Fatalf("%s: %v", leftOutVariable, err)
		}
	}
	return depth
}

// folder is that of the package under test. Tests may leave it later.
var folder, _ = os.Getwd() // without it, CI fails to find the package

func noteLeftOut(path, test string) error {
	f, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	topLevel, _, _ := strings.Cut(test, "/")
	_, err = fmt.Fprintf(f, "%s\t%s\n", folder, topLevel)
	return cmp.Or(err, f.Close())
}

// By returns the value for the test's depth.
func By[V any](t T, quick, ci, nightly V) V {
	t.Helper()
	return [...]V{Quick: quick, CI: ci, Nightly: nightly}[DepthOf(t)]
}

// LeaveToCI skips a test at Quick. It is for one more case of something that another test has.
func LeaveToCI(t T) {
	t.Helper()
	if DepthOf(t) == Quick {
		t.Skip("it runs from DEPTH=2 on")
	}
}

// Of returns the cases for the test's depth, in their order. CI takes about one in share. An empty sample fails the test.
func Of[C any](t T, share uint64, cases []C, name func(C) string) []C {
	t.Helper()
	depth := DepthOf(t)
	lot := func(c C) uint64 { return prng.Mix(prng.HashString(name(c))) }
	taken := slices.DeleteFunc(slices.Clone(cases), func(c C) bool { return depth < Nightly && lot(c)%share != 0 })
	if len(taken) == 0 {
		t.Fatalf("a sample of one in %d takes none of the %d cases", share, len(cases))
		return nil
	}
	if depth == Quick {
		return []C{slices.MinFunc(taken, func(a, b C) int { return cmp.Compare(lot(a), lot(b)) })}
	}
	return taken
}

// Printed names a case as fmt prints it.
func Printed[C any](c C) string { return fmt.Sprint(c) }
