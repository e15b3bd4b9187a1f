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
	"lockstep/scenarios/mutants/trial"
)

// mutantSample holds the flags of "drill mutants" that choose generated mutants.
type mutantSample struct {
	size, together int
	seed           uint64
	only, stages   []string
}

func (s *mutantSample) addFlags(c *cobra.Command) {
	c.Flags().IntVar(&s.size, "generate", 0, "draw `N` mechanical mutants of the machines and the store, and measure how many CI kills")
	c.Flags().StringSliceVar(&s.stages, "stages", trial.Stages, "the `STAGES` that generated mutants go through; the worlds always run")
	c.Flags().Uint64Var(&s.seed, "seed", 1, "with --generate: the seed that draws the sample; with --answers: that of the first world")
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

func (s *mutantSample) run(cmd *cobra.Command, args []string, t *trial.Trial, list bool) error {
	switch {
	case len(args) > 0:
		return errors.New("a sample takes no names; give those of generated mutants to --generated")
	case len(s.only) == 0 && s.size < 1:
		return errors.New("give --generate with 1 or more, or --generated with names")
	}
	for _, name := range s.stages {
		if !slices.Contains(trial.Stages, name) {
			return fmt.Errorf("--stages: no stage is called %q; there are %s", name, strings.Join(trial.Stages, ", "))
		}
	}
	if err := errors.Join(atLeast("jobs", t.Jobs, 1), atLeast("seeds", t.Seeds, 0), atLeast("together", s.together, 1)); err != nil {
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

func (s *mutantSample) measure(ctx context.Context, cmd *cobra.Command, t *trial.Trial, list bool) error {
	scratch, err := os.MkdirTemp("", "lockstep-mutants-")
	if err != nil {
		return fmt.Errorf("scratch directory: %w", err)
	}
	defer func() { _ = os.RemoveAll(scratch) }()
	if err := t.Open(nil, scratch); err != nil {
		return err
	}
	source, err := generated.Load(ctx, t.Root(), generated.Product...)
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
	report, err := t.Measure(ctx, trial.Sample{Mutants: ms, Overlay: source.Overlay(ms), Stages: s.stages, Together: s.together, Printf: cmd.PrintErrf})
	if report != nil {
		_, _ = fmt.Fprint(out, report)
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
