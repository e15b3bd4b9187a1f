package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"lockstep/scenarios"
	"lockstep/scenarios/mutants"
)

// replayMutant runs a plan with a mutant. The unchanged product must pass that plan.
func replayMutant(ctx context.Context, bin, mutant, plan string) (killed, error) {
	s, err := planSubject(plan)
	if err != nil {
		return killed{}, err
	}
	_, control, err := scenarios.Execute(s.drill, s.seed, s.RunOptions)
	if err != nil {
		return killed{}, err
	}
	if control.Verdict != scenarios.Pass {
		return killed{}, fmt.Errorf("the unchanged product fails %s too, so that kills nothing; fix it first: %s", plan, control.Reason)
	}
	var page bytes.Buffer
	c := exec.CommandContext(ctx, bin, "replay", plan)
	c.Env, c.Stdout = append(os.Environ(), mutants.Switch+"="+mutant), &page
	err = c.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() != exitFailed) {
		return killed{}, err
	}
	k := killed{seeds: 1, cpu: c.ProcessState.UserTime() + c.ProcessState.SystemTime(), subject: plan}
	first, _, _ := strings.Cut(page.String(), "\n")
	verdict, finding, _ := strings.Cut(first, " ")
	if r := (&scenarios.Report{Drill: "its plan", Seed: s.seed, Verdict: scenarios.Verdict(strings.ToLower(verdict)), Reason: finding}); r.Breach() {
		k.report = r
	} else {
		k.miss = fmt.Sprintf("%s no longer reaches the bug; drill mutants %s --random --seeds 1000 --explain DIR looks for a new plan", filepath.Base(plan), mutant)
	}
	return k, nil
}
