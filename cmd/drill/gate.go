package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/spf13/cobra"

	"lockstep/scenarios"
	"lockstep/scenarios/pool"
)

// This file says which runs the gate, .ci/run, makes. "drill mutants" measures against the same runs.

const (
	// gateSeeds is how many seeds a drill gets, unless it has more variants. One more costs 20 to 50 CPU seconds.
	gateSeeds = 3
	// The gate repeats the first seed of one drill in gateRepeats, and compares the hashes.
	gateRepeats = 10
	// The gate's random worlds, which .ci/run sweeps in a stage of their own.
	gateFirstWorld, gateLastWorld = 101, 400
)

// lastGateSeed is the end of a drill's seeds, which begin at 1 and take its variants in turn.
func lastGateSeed(d *scenarios.Drill) uint64 {
	least := gateSeeds
	if d.ID == "D9" || d.ID == "D10" { // Go tests play their stories
		least = 1
	}
	return uint64(max(least, len(d.Variants)))
}

// gateJobs lists the runs of the catalogue and of the mutants' drill files, by rising seed.
func gateJobs(root string) (jobs []pool.Job, err error) {
	folder := filepath.Join(root, "scenarios", "mutants", "drills")
	files, _ := filepath.Glob(filepath.Join(folder, "*.yaml")) // a bad pattern finds none
	if len(files) == 0 {
		return nil, fmt.Errorf("%s has no drill files: run this inside Lockstep's repository", folder)
	}
	var drills []*scenarios.Drill
	for _, file := range files {
		d, err := scenarios.Find(file)
		if err != nil {
			return nil, err
		}
		drills = append(drills, d)
	}
	for i, d := range append(drills, scenarios.Drills()...) {
		for seed := uint64(1); seed <= lastGateSeed(d); seed++ {
			jobs = append(jobs, pool.Job{Drill: d, Seed: seed, Twice: seed == 1 && i%gateRepeats == 0})
		}
	}
	slices.SortStableFunc(jobs, func(a, b pool.Job) int { return cmp.Compare(a.Seed, b.Seed) })
	return jobs, nil
}

func gateCommand() *cobra.Command {
	var workers int
	c := &cobra.Command{
		Use: "gate", Short: "Run every variant of every drill, as .ci/run does", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			root, err := repository()
			if err := cmp.Or(err, atLeast("jobs", workers, 1)); err != nil {
				return err
			}
			jobs, err := gateJobs(root)
			if err != nil {
				return err
			}
			return runGate(cmd, jobs, workers)
		},
	}
	c.Flags().IntVar(&workers, "jobs", runtime.NumCPU(), "worker processes")
	return c
}

// runGate fails unless every job passes.
func runGate(cmd *cobra.Command, jobs []pool.Job, workers int) error {
	ctx, stop := untilSignal(cmd)
	defer stop()
	started, passed := 0, 0
	p := pool.Pool{Workers: workers, Notes: cmd.ErrOrStderr(), Report: func(r *scenarios.Report) {
		if r.Verdict == scenarios.Pass {
			passed++
			return
		}
		cmd.Printf("%s seed %d: %s: %s\n  again: %s\n", r.Drill, r.Seed, r.Verdict, r.Reason, r.Repeat("go run ./cmd/drill"))
	}}
	err := p.Run(ctx, func() (pool.Job, bool) {
		if started == len(jobs) {
			return pool.Job{}, false
		}
		started++
		return jobs[started-1], true
	})
	cmd.Printf("%d of %d runs passed\n", passed, len(jobs))
	if err == nil && passed < len(jobs) {
		return errFailed
	}
	return err
}
