package simtest

import (
	"cmp"
	"os"
	"testing"
	"time"

	"lockstep/sim"
)

// Shrink shrinks the plan in a file, which must fail.
func Shrink[M any](tb testing.TB, t Test[M], file string) string {
	s, err := t.open(tb)
	text, readErr := os.ReadFile(file)
	plan, parseErr := sim.ParsePlan(string(text))
	if err = cmp.Or(err, readErr, parseErr); err != nil {
		tb.Fatal(err)
	}
	s.shrinkLimit.runs = usualShrinkRuns
	w := s.worker()
	defer w.stop()
	found, err := w.do(job{Plan: string(text)})
	if err == nil {
		plan, _, err = s.shrink(w, plan, found)
	}
	if err != nil {
		tb.Fatal(err)
	}
	return plan.Format()
}

// FailingSeeds sweeps in this process and shrinks nothing. It stops at the most-th finding.
func FailingSeeds[M any](t Test[M], first, last uint64, most int) (seeds []uint64, findings []string) {
	t.Duration, t.Recovery = cmp.Or(t.Duration, 10*time.Second), cmp.Or(t.Recovery, 30*time.Second)
	c := t.forOneWorld(Settings{}).cast()
	for seed := first; seed <= last && len(seeds) < most; seed++ {
		a, err := t.answer(job{Plan: c.draw(seed).Format()})
		if err != nil {
			panic(err)
		}
		if a.Report.Breach() {
			seeds, findings = append(seeds, seed), append(findings, a.Report.Reason)
		}
	}
	return seeds, findings
}

// HashOf runs a plan in this process, and returns the hash of all its steps.
func HashOf[M any](t Test[M], plan string) (string, error) {
	t.Recovery = 30 * time.Second
	a, err := t.answer(job{Plan: plan})
	if err != nil {
		return "", err
	}
	return a.Report.Hash, nil
}
