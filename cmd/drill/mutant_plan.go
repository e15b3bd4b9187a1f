package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"lockstep/scenarios"
	"lockstep/scenarios/mutants"
	"lockstep/scenarios/pool"
)

// replayMutant runs a plan with a mutant. The unchanged product must pass that plan.
func replayMutant(ctx context.Context, bin string, m mutants.Mutant, plan string) (killed, error) {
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
	// A worker records nothing and ends at the first finding, so it is far quicker than "drill replay".
	job := pool.Job{Drill: s.drill, Seed: s.seed, Plan: s.Plan, UntilFinding: true}
	c := exec.CommandContext(ctx, bin, pool.Verb)
	c.Env, c.Stdin = append(os.Environ(), mutants.Switch+"="+m.Name), strings.NewReader(job.String()+"\n")
	line, err := c.Output()
	if err != nil {
		return killed{}, childError("replay", err)
	}
	var r scenarios.Report
	if err := json.Unmarshal(line, &r); err != nil {
		return killed{}, fmt.Errorf("the report of %s: %w", plan, err)
	}
	k := killed{seeds: 1, cpu: c.ProcessState.UserTime() + c.ProcessState.SystemTime(), subject: plan}
	if !r.Breach() {
		const remedy = "%s no longer reaches the bug; drill mutants %s --random --seeds 1000 --explain DIR looks for a new plan"
		k.miss = fmt.Sprintf(remedy, filepath.Base(plan), m.Name)
		return k, nil
	}
	r.Drill, k.report = "its plan", &r
	return k, nil
}
