// Package scenarios holds the drills: a cluster drawn from a seed, a workload,
// faults, named assertions and a verdict. A drill runs in the simulator for any
// seed and, where it says so, on real processes; both report in one schema.
//
// This package is the API over three internal parts:
//
//	internal/harness  cluster, workload, judging and report
//	internal/steps    steps and assertions that drills share
//	internal/drills   the catalogue: a folder per theme, a file per drill
package scenarios
