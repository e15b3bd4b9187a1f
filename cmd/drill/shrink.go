package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"lockstep/internal/program"
	"lockstep/scenarios"
	"lockstep/scenarios/explain"
	"lockstep/scenarios/planfile"
	"lockstep/scenarios/pool"
	"lockstep/scenarios/shrink"
	"lockstep/sim"
)

const defaultShrinkLimit = time.Minute

func shrinkCommand() *cobra.Command {
	var set settingFlags
	var path string
	var require []string
	var limit time.Duration
	c := &cobra.Command{
		Use:   "shrink DRILL:SEED | SEED | PLAN | REPORTS.jsonl",
		Short: "Reduce a failing run to a small plan with the same finding",
		Long: `shrink removes faults, nodes, load and time from a failing run while the same finding remains, and writes
the plan. At the time limit or Ctrl-C it writes the smallest plan so far. A bare seed means the random world.`,
		Example: "  drill shrink 4711\n  drill shrink my-drill.yaml:3 --save small.plan",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			settings, err := set.read(cmd.ErrOrStderr())
			if err = cmp.Or(err, positive("limit", limit)); err != nil {
				return err
			}
			s, err := readSubject(args[0], settings, cmd.ErrOrStderr())
			if err != nil {
				return err
			}
			if err := s.require(require); err != nil {
				return err
			}
			path = cmp.Or(path, s.planName())
			if overwrites(path, args[0]) { // the default name, for a plan that was shrunk before
				path = strings.TrimSuffix(path, ".plan") + ".again.plan"
			}
			if err := probeFile("save", path); err != nil {
				return err
			}
			ctx, stop := untilSignal(cmd)
			defer stop()
			done := patience(cmd.ErrOrStderr(), "shrink", progressEvery)
			summary, err := s.shrink(ctx, limit, path)
			done()
			if err != nil {
				return &exitError{exitFailed, args[0] + ": " + err.Error()}
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), summary)
			return err
		},
	}
	set.add(c)
	addRequireFlag(c, &require)
	c.Flags().StringVarP(&path, "save", "o", "", "write the plan to this `FILE` (default DRILL-SEED.shrunk.plan)")
	c.Flags().DurationVar(&limit, "limit", defaultShrinkLimit, "stop searching after this long")
	return c
}

func positive(flag string, d time.Duration) error {
	if d <= 0 {
		return fmt.Errorf("--%s %v: write a time above 0", flag, d)
	}
	return nil
}

var notInFileNames = regexp.MustCompile(`[^\pL\pN]+`)

func (s subject) planName() string {
	return fmt.Sprintf("%s-%d.shrunk.plan", notInFileNames.ReplaceAllString(s.drill.ID, "-"), s.seed)
}

// shrink writes the smallest plan that it finds within limit to path, and describes it.
func (s subject) shrink(ctx context.Context, limit time.Duration, path string) (summary string, err error) {
	plan, err := scenarios.PlanOf(s.drill, s.seed, s.RunOptions)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var runner pool.Runner
	defer runner.Close()
	began := time.Now()
	result, err := shrink.Minimize(ctx, s.drill, plan, func(ctx context.Context, p *sim.Plan) (*scenarios.Report, error) {
		return runner.Do(ctx, pool.Job{Drill: s.drill, Seed: p.Seed, Plan: p})
	})
	switch {
	case err == nil:
		plan, summary = result.Plan, describeShrunk(result, time.Since(began))
	case errors.Is(err, ctx.Err()):
		summary = "  not shrunk: stopped before the first run ended\n"
	default:
		return "", err
	}
	summary += fmt.Sprintf("  explain: %s replay %s --html timeline.html\n  version: %s\n", explain.DrillAnywhere(), explain.ShellPath(path), program.Version())
	return summary, os.WriteFile(path, []byte(planfile.Text(plan, s.drill)), 0o666)
}

func describeShrunk(r shrink.Result, took time.Duration) string {
	var b strings.Builder
	was := r.Original
	fmt.Fprintf(&b, "  %s\n  faults %d → %d, servers %d → %d, sends %d → %d, simulated %.0fs → %.0fs\n", r.Report.Reason,
		len(was.Plan.Faults), len(r.Plan.Faults), servers(was.Plan), servers(r.Plan), was.Report.Sent, r.Report.Sent, was.Report.SimulatedSeconds, r.Report.SimulatedSeconds)
	for _, f := range r.Plan.Faults {
		fmt.Fprintf(&b, "    %s\n", sim.FormatFault(f))
	}
	if needed := shrink.Thresholds(r.Plan); len(needed) > 0 {
		fmt.Fprintf(&b, "  settings: %s\n", strings.Join(needed, " "))
	}
	fmt.Fprintf(&b, "  %d runs in %.1fs: %s\n", r.Runs, took.Seconds(), r.Ending)
	return b.String()
}

func servers(p *sim.Plan) int {
	count := func(option string) int {
		text, _ := p.Setting(option)
		n, _ := strconv.Atoi(text) // PlanOf wrote it
		return n
	}
	return count("groups")*count("replicas") + count("controllers") + count("namesrvs") + count("proxies")
}
