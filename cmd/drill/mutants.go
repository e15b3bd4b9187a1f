package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"github.com/spf13/cobra"

	"lockstep/scenarios/mutants"
	"lockstep/scenarios/mutants/trial"
)

func mutantsCommand() *cobra.Command {
	var list, answers bool
	var tries int
	var share, explain string
	var t trial.Trial
	var sample mutantSample
	c := &cobra.Command{
		Use:   "mutants [NAME…]",
		Short: "Build wrong variants of the product and check that the drills kill each",
		Long: `mutants builds the drill binary with the wrong variants (go build -overlay) and sweeps
the drills that should notice, until the first failure. It prints the seeds, the CPU time and the
judge that found it. A variant that names a plan must die in that plan. A variant that survives
fails the command. Needs the repository and Go.

With --generate it draws mechanical mutants instead, and reports how many of them CI kills: with its
random worlds, then the corpus, the drills and the unit tests. That is a measurement:
survivors are listed, and do not fail the command.

With --answers it falsifies the servers' answers instead, one field at a time, and demands that a judge
notices each within a few random worlds. That needs no build. Names may be patterns, such as
'broker/PULL_MESSAGE/body.*' or namesrv.`,
		Example: "  drill mutants --list\n  drill mutants\n  drill mutants --random\n  drill mutants ack-before-fsync --explain out\n  drill mutants --share 3/8\n  drill mutants --generate 200 --seed 7\n  drill mutants --answers broker/GET_MIN_OFFSET",
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return mutantNames(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if answers {
				return falsifyAnswers(cmd, args, list, trial.Answers{Jobs: t.Jobs, First: sample.seed, Worlds: t.Seeds, Tries: tries})
			}
			if sample.wanted(cmd) {
				return sample.run(cmd, args, &t, list)
			}
			ms, err := chosenMutants(args, share)
			if err != nil {
				return err
			}
			if list {
				for _, m := range ms {
					fmt.Fprintf(cmd.OutOrStdout(), "%-40s %-22s %s\n", m.Name, m.Rule, m.Why)
				}
				return nil
			}
			if err := errors.Join(atLeast("jobs", t.Jobs, 1), atLeast("seeds", t.Seeds, 0)); err != nil {
				return err
			}
			if t.ThenDrills && !t.Random {
				return errors.New("--then-drills needs --random")
			}
			if explain != "" && (len(args) == 0 || t.Keep != "") {
				return errors.New("--explain needs a mutant's name, which --list shows, and takes the place of --keep")
			}
			ctx, stop := untilSignal(cmd)
			defer stop()
			if explain != "" {
				return explainAll(ctx, cmd.OutOrStdout(), ms, &t, explain)
			}
			return killAll(ctx, cmd, ms, &t)
		},
	}
	c.Flags().BoolVar(&list, "list", false, "print the mutants and what each removes")
	c.Flags().IntVar(&t.Jobs, "jobs", runtime.NumCPU(), "worker processes of each sweep")
	c.Flags().IntVar(&t.Seeds, "seeds", 0, "at most this many seeds a drill; 0 takes the mutant's own number, 100 random worlds, or CI's for generated mutants")
	c.Flags().BoolVar(&t.Random, "random", false, "sweep random worlds instead of each mutant's own drills")
	c.Flags().BoolVar(&t.ThenDrills, "then-drills", false, "with --random: try each survivor against its own drills")
	c.Flags().StringVar(&t.Keep, "keep", "", "keep the binaries in this folder; "+mutants.Switch+"=NAME selects a mutant of the shared one")
	c.Flags().StringVar(&explain, "explain", "", "shrink the run that finds the mutant, and write its plan, its timeline and the binary to `DIR`")
	c.Flags().StringVar(&share, "share", "", "I/N: only the I-th of N parts")
	c.Flags().BoolVar(&answers, "answers", false, "falsify each field of each kind of answer, and check that the judges notice")
	c.Flags().IntVar(&tries, "tries", 8, "with --answers: in how many worlds a lie is told before it counts as unnoticed")
	sample.addFlags(c)
	for _, other := range []string{"generate", "generated", "stages", "together", "share", "explain", "keep", "random", "then-drills"} {
		c.MarkFlagsMutuallyExclusive("answers", other)
	}
	return c
}

func mutantNames() []string {
	var out []string
	for _, m := range mutants.All() {
		out = append(out, m.Name)
	}
	return out
}

func chosenMutants(names []string, share string) ([]mutants.Mutant, error) {
	part, parts, err := parseShare("share", share)
	switch {
	case err != nil:
		return nil, err
	case share != "" && len(names) > 0:
		return nil, errors.New("give names or --share, not both")
	}
	var out []mutants.Mutant
	for i, m := range mutants.All() {
		if len(names) == 0 && uint64(i)%parts == part && !m.Survivor {
			out = append(out, m)
		}
	}
	if len(names) == 0 && len(out) == 0 {
		return nil, fmt.Errorf("--share %s: there are %d mutants, and this part has none of them", share, len(mutants.All()))
	}
	for _, n := range names {
		m, err := mutants.Find(n)
		if err != nil {
			return nil, err
		}
		out = append(out, m)
	}
	return out, nil
}

func killAll(ctx context.Context, cmd *cobra.Command, ms []mutants.Mutant, t *trial.Trial) error {
	dir, err := os.MkdirTemp("", "lockstep-mutants-")
	if err != nil {
		return fmt.Errorf("scratch directory: %w", err)
	}
	defer os.RemoveAll(dir)
	if err := t.Open(ms, dir); err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "%-40s %-26s %6s %7s  %s\n", "mutant", "killed by", "seeds", "CPU s", "finding")
	survived, byWorlds := 0, 0
	var outsideGate []string
	for i, m := range ms {
		k, err := t.Kill(ctx, m)
		if k.ByWorlds {
			byWorlds++
		}
		if err == nil && k.Report != nil && !t.Random {
			var inGate bool
			inGate, err = t.DiesInGate(ctx, m, k)
			if !inGate {
				outsideGate = append(outsideGate, m.Name)
			}
		}
		switch {
		case ctx.Err() != nil || interrupted(err):
			return &exitError{exitInterrupted, fmt.Sprintf("interrupted: %d of %d mutants were tried, %d survived", i, len(ms), survived)}
		case err != nil:
			return fmt.Errorf("mutant %s: %w", m.Name, err)
		case k.Report == nil && k.Miss != "":
			survived++
			fmt.Fprintf(out, "%-40s %-26s %6d %7.2f  %s\n", m.Name, "SURVIVED its plan", k.Seeds, k.CPU.Seconds(), k.Miss)
		case k.Report == nil:
			survived++
			fmt.Fprintf(out, "%-40s %-26s %6d %7.2f\n", m.Name, "SURVIVED", k.Seeds, k.CPU.Seconds())
		default:
			fmt.Fprintf(out, "%-40s %-26s %6d %7.2f  %.110s\n", m.Name, k.Report.Drill, k.Seeds, k.CPU.Seconds(), k.Report.Reason)
		}
	}
	fmt.Fprintf(out, "\n%d mutants, %d survived\n", len(ms), survived)
	for _, name := range outsideGate {
		fmt.Fprintf(out, "%s dies only at a seed that .ci/run leaves out; unless a test kills it, give it a plan with --explain\n", name)
	}
	if t.Random {
		fmt.Fprintf(out, "%d killed by random worlds\n", byWorlds)
	}
	if survived > 0 || len(ms) == 0 {
		return errFailed
	}
	return nil
}

// interrupted reports whether a signal ended the child that err is about: Ctrl-C reaches
// the whole group of processes, and the child may end before this one has heard of it.
func interrupted(err error) bool {
	var exit *exec.ExitError
	if !errors.As(err, &exit) {
		return false
	}
	status, ok := exit.Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && (status.Signal() == syscall.SIGINT || status.Signal() == syscall.SIGTERM)
}
