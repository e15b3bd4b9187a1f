package main

import (
	"fmt"
	"regexp"
	"time"

	"github.com/spf13/cobra"

	"lockstep/scenarios"
	"lockstep/scenarios/inspect"
)

var breakSyntax = regexp.MustCompile(`^([\w-]+)@(\d{1,9}(?:\.(\d{1,9}))?)s?$`)

// parseBreak reads NODE@TIME, with a time in seconds as a replay prints it.
func parseBreak(text string) (*inspect.Breakpoint, error) {
	m := breakSyntax.FindStringSubmatch(text)
	if m == nil {
		return nil, fmt.Errorf("--break %q: write a node and a time in seconds as replay prints them, such as a1@25.200134s", text)
	}
	at, err := time.ParseDuration(m[2] + "s")
	b := &inspect.Breakpoint{Node: m[1], At: at, Precision: time.Second}
	for range m[3] {
		b.Precision /= 10
	}
	return b, err
}

// replayToBreak makes the run only once, so that a debugger meets each of its breakpoints once.
func replayToBreak(cmd *cobra.Command, s subject, o replayOptions) error {
	b, err := parseBreak(o.breakAt)
	if err != nil {
		return err
	}
	if s.drill.Pure != nil {
		return fmt.Errorf("--break: %s has no cluster, and so no steps", s.drill.ID)
	}
	observed := s.RunOptions
	observed.Observe = b.Observe
	run, rep, err := scenarios.Execute(s.drill, s.seed, observed)
	if err != nil {
		return err
	}
	hits, err := b.Hits(run.Nodes)
	if err != nil {
		return fmt.Errorf("--break: %w", err)
	}
	cmd.PrintErrf("inspect.Break was called before each step of %s at that time, %d in all; a debugger can stop there\n", b.Node, hits)
	verdict(cmd.OutOrStdout(), s.drill, rep)
	return outcome(cmd, rep)
}
