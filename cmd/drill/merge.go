package main

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/scenarios"
)

// unknownVersion stands for a release whose reports carry no version.
const unknownVersion = "unknown"

func mergeCommand() *cobra.Command {
	var out output
	var recovery recoveryFlags
	var skips skipFlags
	c := &cobra.Command{
		Use:   "merge REPORTS.jsonl…",
		Short: "Combine the reports of a sweep's shards",
		Long: `merge prints one table and the findings for the files that "sweep --shard I/N --json FILE" wrote. It fails if a
run failed, if a shard is missing, incomplete or repeated, or if the files come from different sweeps, versions or
contents of a drill file. It holds the misses of shards with --fresh to the budget of the whole sweep.`,
		Example: "  drill merge shard-*.jsonl --junit sweep.xml",
		Args:    cobra.MinimumNArgs(1),
		RunE:    func(cmd *cobra.Command, files []string) error { return merge(cmd, files, &out, &recovery, &skips) },
	}
	out.addFlags(c)
	recovery.add(c)
	skips.add(c)
	return c
}

func merge(cmd *cobra.Command, files []string, out *output, recovery *recoveryFlags, skips *skipFlags) error {
	if err := errors.Join(recovery.read(), skips.read()); err != nil {
		return err
	}
	if err := out.open(); err != nil {
		return err
	}
	t, census := out.table(cmd), newShardCensus()
	excuses := scenarios.Excuses{}
	var problems []string
	for _, file := range files {
		if err := readReports(file, func(r *scenarios.Report) {
			if r.CommandError != "" {
				problems = append(problems, "the command that wrote "+file+" failed: "+r.CommandError)
			}
			if r.Version = cmp.Or(r.Version, unknownVersion); census.add(r) {
				t.add(r, out.write(r))
				excuses.Add(r)
			}
		}); err != nil {
			problems = append(problems, err.Error())
		}
	}
	problems = append(problems, census.problems()...)
	var problem error
	if len(problems) > 0 {
		problem = &exitError{exitFailed, strings.Join(problems, "; ")}
		out.junit.problemCase = junitCase{Class: "merge", Name: "every shard is complete", Error: &junitProblem{Type: "merge/incomplete"}}
	} else if len(t.failed) == 0 {
		problem = cmp.Or(t.checks.overBudget(), recovery.judge(t.worlds), skips.judge(t.checks.counts))
	}
	return out.conclude(t, problem, func() error {
		t.printAll()
		t.checks.printCounts(t.out)
		err := t.end()
		if len(excuses) > 0 {
			_, _ = fmt.Fprintf(cmd.OutOrStdout(), "\n%v\n", excuses) // unchecked, as the table
		}
		for _, g := range groupFailures(t.failed) {
			cmd.PrintErrln(g)
		}
		return err
	})
}

func sameFile(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}

// sweepName is equal in the shards of one sweep.
func sweepName(from, to uint64, drills []*scenarios.Drill, settings []scenarios.Option) string {
	text := fmt.Append(nil, settings)
	for _, d := range drills {
		text = fmt.Appendln(text, d.ID+d.FileDigest)
	}
	return fmt.Sprintf("seeds %d..%d, drills and settings %08x", from, to, crc32.ChecksumIEEE(text))
}

type runID struct {
	sweep, drill string
	seed         uint64
}

// shardCensus checks that reports make up exactly one sweep.
type shardCensus struct {
	runs               map[runID]bool
	shards             map[scenarios.Shard]int // runs seen
	versions, sweeps   map[string]bool
	repeated, unplaced int
}

func newShardCensus() *shardCensus {
	return &shardCensus{runs: map[runID]bool{}, shards: map[scenarios.Shard]int{}, versions: map[string]bool{}, sweeps: map[string]bool{}}
}

// add reports whether the run is new.
func (c *shardCensus) add(r *scenarios.Report) bool {
	c.versions[r.Version] = true
	if r.Shard == nil {
		c.unplaced++
		return true
	}
	id := runID{fmt.Sprintf("%s in %d shards", r.Shard.Sweep, r.Shard.Count), r.Drill, r.Seed}
	if c.runs[id] {
		c.repeated++
		return false
	}
	c.runs[id], c.sweeps[id.sweep] = true, true
	c.shards[*r.Shard]++
	return true
}

func (c *shardCensus) problems() (out []string) {
	if len(c.versions) == 0 {
		return []string{"the files hold no report"}
	}
	if len(c.versions) > 1 {
		out = append(out, "different versions made the reports: "+strings.Join(sorted(c.versions), ", "))
	}
	if c.unplaced > 0 {
		out = append(out, fmt.Sprintf("%d reports name no shard, so missing runs cannot be noticed: write them with sweep --json", c.unplaced))
	}
	if c.repeated > 0 {
		out = append(out, fmt.Sprintf("%d runs are repeated: give each shard once", c.repeated))
	}
	if len(c.sweeps) > 1 {
		return append(out, "the reports are of different sweeps: "+strings.Join(sorted(c.sweeps), " / "))
	}
	var last scenarios.Shard
	for _, s := range slices.SortedFunc(maps.Keys(c.shards), func(a, b scenarios.Shard) int { return cmp.Compare(a.Index, b.Index) }) {
		out = append(out, missingShards(last.Index+1, s.Index-1, s.Count)...)
		if last = s; c.shards[s] < s.Runs {
			out = append(out, fmt.Sprintf("shard %d/%d has %d of its %d runs", s.Index, s.Count, c.shards[s], s.Runs))
		}
	}
	return append(out, missingShards(last.Index+1, last.Count, last.Count)...)
}

func missingShards(first, last, count uint64) []string {
	switch {
	case first == last:
		return []string{fmt.Sprintf("shard %d/%d is missing", first, count)}
	case first < last:
		return []string{fmt.Sprintf("shards %d to %d of %d are missing", first, last, count)}
	}
	return nil
}
