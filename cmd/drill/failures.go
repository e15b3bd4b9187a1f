package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"lockstep/scenarios"
	"lockstep/sim/testbed/report"
)

const seedsListed = 8

// failureGroup is the runs with one finding, the one with the fewest faults first.
type failureGroup []*scenarios.Report

// groupFailures puts the most frequent finding first. The order of the reports does not matter.
func groupFailures(failed []*scenarios.Report) (groups []failureGroup) {
	byFinding := map[string]failureGroup{}
	for _, r := range failed {
		finding := string(r.Signature())
		byFinding[finding] = append(byFinding[finding], r)
	}
	for _, finding := range sorted(byFinding) {
		groups = append(groups, slices.SortedFunc(slices.Values(byFinding[finding]), func(a, b *scenarios.Report) int {
			return cmp.Or(len(a.Timeline)-len(b.Timeline), cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.Drill, b.Drill))
		}))
	}
	slices.SortStableFunc(groups, func(a, b failureGroup) int { return len(b) - len(a) })
	return groups
}

// firstRuns names runs as drill replay takes them.
func (g failureGroup) firstRuns() string {
	var runs []string
	for _, r := range g[:min(len(g), seedsListed)] {
		runs = append(runs, fmt.Sprintf("%s:%d", r.Source(), r.Seed))
	}
	if len(g) > seedsListed {
		runs = append(runs, "…")
	}
	return strings.Join(runs, " ")
}

// String names the finding and its first runs.
func (g failureGroup) String() string {
	text := fmt.Sprintf("%d × %s (%s)", len(g), g[0].Signature(), g.firstRuns())
	classes := map[report.Class]int{}
	for _, r := range g {
		classes[r.Class]++
	}
	for _, class := range []report.Class{report.Strict, report.Open} {
		if classes[class] > 0 {
			text += fmt.Sprintf(", %d %s", classes[class], class)
		}
	}
	return text
}

// failureFlags say what a sweep does with its failures.
type failureFlags struct {
	shrink bool
	limit  time.Duration
	dir    string
}

func (f *failureFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.shrink, "shrink", true, "save one shrunk plan for each finding; --shrink=false only lists the findings")
	c.Flags().DurationVar(&f.limit, "shrink-limit", defaultShrinkLimit, "time for shrinking, shared by all findings")
	c.Flags().StringVar(&f.dir, "plans", filepath.Join("out", "plans"), "`DIR` for the shrunk plans")
}

func (f *failureFlags) check() error {
	if !f.shrink {
		return nil
	}
	return positive("shrink-limit", f.limit)
}

// report lists the findings and shrinks one run of each. The sweep has failed already, so
// errors are only printed.
func (f *failureFlags) report(ctx context.Context, cmd *cobra.Command, failed []*scenarios.Report) {
	groups, end := groupFailures(failed), time.Now().Add(f.limit)
	for i, g := range groups {
		cmd.PrintErrf("\n%v\n", g)
		if r := g[0]; f.shrink && r.Breach() && r.Host == "sim" && !r.Unlike {
			summary, err := f.save(ctx, r, time.Until(end)/time.Duration(len(groups)-i))
			if err != nil {
				summary = fmt.Sprintf("  no plan saved: %v\n", err)
			}
			cmd.PrintErr(summary)
		}
	}
}

func (f *failureFlags) save(ctx context.Context, r *scenarios.Report, limit time.Duration) (summary string, err error) {
	s, err := subjectOf(r)
	if err = cmp.Or(err, os.MkdirAll(f.dir, 0o777)); err != nil {
		return "", err
	}
	return s.shrink(ctx, limit, filepath.Join(f.dir, s.planName()))
}
