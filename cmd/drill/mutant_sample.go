package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"lockstep/internal/simheap"
	"lockstep/scenarios/mutants/generated"
)

// casesPerProgress is the number of worlds, plans or drill runs between two lines of progress.
const casesPerProgress = 50

// mutantSample holds the flags of "drill mutants" that choose generated mutants.
type mutantSample struct {
	size, together int
	seed           uint64
	only, stages   []string
}

func (s *mutantSample) addFlags(c *cobra.Command) {
	c.Flags().IntVar(&s.size, "generate", 0, "draw `N` mechanical mutants of the machines and the store, and measure how many CI kills")
	c.Flags().StringSliceVar(&s.stages, "stages", sampleStages, "the `STAGES` that generated mutants go through; the worlds always run")
	c.Flags().Uint64Var(&s.seed, "seed", 1, "with --generate: the seed that draws the sample")
	c.Flags().StringSliceVar(&s.only, "generated", nil, "try the generated mutants with these `NAMES`, which a sample's report gives")
	c.Flags().IntVar(&s.together, "together", 1, "let this many generated survivors share a world: faster, but the rate is an estimate")
	for _, chooser := range []string{"generate", "generated"} {
		for _, other := range []string{"share", "explain", "random", "then-drills"} {
			c.MarkFlagsMutuallyExclusive(chooser, other)
		}
	}
	c.MarkFlagsMutuallyExclusive("generate", "generated")
	c.MarkFlagsMutuallyExclusive("seed", "generated")
}

// wanted reports whether the command line is about generated mutants.
func (s *mutantSample) wanted(cmd *cobra.Command) bool {
	return slices.ContainsFunc([]string{"generate", "generated", "seed", "together", "stages"}, cmd.Flags().Changed)
}

func (s *mutantSample) run(cmd *cobra.Command, args []string, t *mutantTrial, list bool) error {
	switch {
	case len(args) > 0:
		return errors.New("a sample takes no names; give those of generated mutants to --generated")
	case len(s.only) == 0 && s.size < 1:
		return errors.New("give --generate with 1 or more, or --generated with names")
	}
	for _, name := range s.stages {
		if !slices.Contains(sampleStages, name) {
			return fmt.Errorf("--stages: no stage is called %q; there are %s", name, strings.Join(sampleStages, ", "))
		}
	}
	if err := errors.Join(atLeast("jobs", t.jobs, 1), atLeast("seeds", t.seeds, 0), atLeast("together", s.together, 1)); err != nil {
		return err
	}
	ctx, stop := untilSignal(cmd)
	defer stop()
	err := s.measure(ctx, cmd, t, list)
	if err != nil && (ctx.Err() != nil || interrupted(err)) {
		return &exitError{exitInterrupted, "interrupted"}
	}
	return err
}

func (s *mutantSample) measure(ctx context.Context, cmd *cobra.Command, t *mutantTrial, list bool) error {
	scratch, err := os.MkdirTemp("", "lockstep-mutants-")
	if err != nil {
		return fmt.Errorf("scratch directory: %w", err)
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	if err := t.open(nil, scratch); err != nil {
		return err
	}
	source, err := generated.Load(ctx, t.root, generated.Product...)
	if err != nil {
		return err
	}
	ms, err := s.choose(source.Mutants)
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if list {
		for _, m := range ms {
			_, _ = fmt.Fprintln(out, m)
		}
		return nil
	}
	cmd.PrintErrf("building %d of %d possible mutants\n", len(ms), len(source.Mutants))
	return s.try(ctx, cmd, t, ms, source.Overlay(ms))
}

// try takes the mutants through the stages, and prints the report.
func (s *mutantSample) try(ctx context.Context, cmd *cobra.Command, t *mutantTrial, ms []generated.Mutant, overlay map[string]string) error {
	later, err := laterStages(t.root, s.stages)
	if err != nil {
		return err
	}
	bin, err := build(ctx, t.root, t.dir, "drill", overlay)
	if err != nil {
		return err
	}
	trial := generated.Trial{Binary: bin, Mutants: ms, Drill: randomWorld, Seeds: t.seeds, Later: later, Jobs: t.jobs, Together: s.together}
	if trial.Seeds == 0 {
		trial.Skipped, trial.Seeds = gateFirstWorld-1, gateLastWorld
	}
	cases := 0
	trial.Progress = func(r *generated.Report) {
		cases++
		if cases%casesPerProgress == 0 {
			cmd.PrintErrf("%s: %s, in %d runs\n", r.Stages[len(r.Stages)-1].Name, r.Rate(), r.Runs)
		}
	}
	report, err := trial.Run(ctx)
	if err == nil && slices.Contains(s.stages, generated.UnitTestStage) {
		tests := generated.UnitTests{Root: t.root, Build: func(ctx context.Context, folder string) (string, error) {
			cmd.PrintErrf("building the tests of %s\n", folder)
			return compile(ctx, t.root, t.dir, strings.ReplaceAll(folder, "/", "-")+".test", overlay, "./"+folder, "test", "-c", "-vet=off")
		}}
		err = tests.Run(ctx, report)
	}
	_, _ = fmt.Fprint(cmd.OutOrStdout(), report)
	if err == nil && report.Worlds == 0 {
		return errors.New("every world fails without a mutant; fix that first")
	}
	return err
}

func (s *mutantSample) choose(all []generated.Mutant) ([]generated.Mutant, error) {
	if len(s.only) > 0 {
		return generated.Named(all, s.only)
	}
	return generated.Sample(all, s.size, s.seed), nil
}

func mutantWorkerCommand() *cobra.Command {
	return &cobra.Command{
		Use: generated.Verb, Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			simheap.Tune()
			return generated.Work(cmd.InOrStdin(), cmd.OutOrStdout())
		},
	}
}
