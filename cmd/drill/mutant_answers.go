package main

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"lockstep/scenarios/mutants/lies"
	"lockstep/scenarios/mutants/trial"
)

// falsifyAnswers is "drill mutants --answers".
func falsifyAnswers(cmd *cobra.Command, patterns []string, list bool, gate trial.Answers) error {
	chosen, err := lies.Matching(patterns)
	if err = errors.Join(err, atLeast("jobs", gate.Jobs, 1), atLeast("seeds", gate.Worlds, 0), atLeast("tries", gate.Tries, 1)); err != nil {
		return err
	}
	out := new(strings.Builder)
	var tried []*trial.Lie
	free := map[string]int{}
	for _, l := range chosen {
		switch {
		case list:
			fmt.Fprintf(out, "%-80s %s\n", l.Name, l.Free)
		case l.Free != "":
			free[l.Free]++
		default:
			tried = append(tried, &trial.Lie{Lie: l})
		}
	}
	if list {
		_, err := io.WriteString(cmd.OutOrStdout(), out.String())
		return err
	}
	ctx, stop := untilSignal(cmd)
	defer stop()
	if err := gate.Try(ctx, tried); err != nil && ctx.Err() != nil {
		return &exitError{exitInterrupted, "interrupted"}
	} else if err != nil {
		return err
	}
	noticed, untold := printLies(out, tried)
	for _, r := range gate.Failed {
		fmt.Fprintf(out, "left out, because it fails without a lie: %s:%d %.200s\n", r.Drill, r.Seed, r.Reason)
	}
	for _, misfit := range gate.Misfits {
		fmt.Fprintf(out, "an answer does not fit its types in scenarios/mutants/lies: %s\n", misfit)
	}
	for _, reason := range slices.Sorted(maps.Keys(free)) {
		fmt.Fprintf(out, "%5d free: %s\n", free[reason], reason)
	}
	fmt.Fprintf(out, "\n%d lies: %d noticed, %d free, %d unnoticed, %d that no world could tell; %d runs, %.0f CPU s\n",
		len(chosen), noticed, len(chosen)-len(tried), len(tried)-noticed-untold, untold, gate.Runs, childrenCPU().Seconds())
	if _, err := io.WriteString(cmd.OutOrStdout(), out.String()); err != nil {
		return err
	}
	if noticed < len(tried) || len(gate.Misfits) > 0 {
		return errFailed
	}
	return nil
}

func printLies(out *strings.Builder, tried []*trial.Lie) (noticed, untold int) {
	for _, l := range tried {
		verdict := fmt.Sprintf("UNNOTICED in %v", l.Runs)
		switch {
		case l.Finding != "":
			noticed++
			verdict = fmt.Sprintf("%s %.140s", l.Runs[len(l.Runs)-1], l.Finding)
		case len(l.Runs) == 0:
			untold++
			verdict = "UNTOLD: no world has such an answer"
		}
		fmt.Fprintf(out, "%-80s %s\n", l.Name, verdict)
	}
	return noticed, untold
}

// childrenCPU is the CPU time of the workers that have ended.
func childrenCPU() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &u) // it fails only for a wrong argument
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
