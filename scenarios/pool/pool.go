// Package pool runs drills in worker processes.
//
// A world replaces process-wide state (etcd-raft's source of randomness), so one
// process runs one world at a time. Worker processes also contain a crash, a hang or a leak.
package pool

import (
	"context"
	"fmt"
	"io"

	"lockstep/scenarios"
	"lockstep/scenarios/internal/workers"
)

// Verb is the argument with which a Pool starts its own program, which must then call Work.
const Verb = workers.Verb

// Pool runs jobs on worker processes.
type Pool struct {
	Workers int
	Report  func(*scenarios.Report) // called from one goroutine at a time
	// Program is the workers' binary, if not this one. One built with -cover leaves its counters in CoverDir.
	Program, CoverDir string
	// Notes gets a line with the drill and seed of a run that takes long or is interrupted. It may be nil.
	Notes io.Writer
}

// Run does every job that next gives, until next reports false or ctx ends. Runs that
// are then under way are given up and not reported.
func (p *Pool) Run(ctx context.Context, next func() (Job, bool)) error {
	program := workers.Program{Path: p.Program, CoverDir: p.CoverDir}
	return (&workers.Pool{Workers: p.Workers, Report: p.Report, Notes: p.Notes, Program: program}).Run(ctx, func() (workers.Job, bool) {
		if j, ok := next(); ok {
			return j.forWorker(), true
		}
		return workers.Job{}, false
	})
}

// Runner runs one job at a time in a worker process. The zero value is ready to use.
type Runner struct{ runner workers.Runner }

// Do runs a job. If the worker crashes or hangs, the verdict is Broken and the next job gets
// a new worker. An error means that ctx ended or that no worker could be started.
func (r *Runner) Do(ctx context.Context, j Job) (*scenarios.Report, error) {
	return r.runner.Do(ctx, j.forWorker())
}

// Close ends the worker.
func (r *Runner) Close() { r.runner.Close() }

func (j Job) forWorker() workers.Job {
	name := fmt.Sprintf("%s seed %d", j.Drill.Source(), j.Seed)
	return workers.Job{Name: name, Line: j.String(), Broken: func(err error) *scenarios.Report { return broken(j, err) }}
}
