package simtest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"lockstep/internal/explain/reduce"
	"lockstep/internal/explain/report"
	"lockstep/sim"
)

const (
	seedsVariable = "SIMTEST_SEEDS"
	maxSeeds      = 100_000_000
	// One seed in twiceEvery, from the first on, runs twice to check determinism.
	twiceEvery  = 10
	shrinkLimit = time.Minute
)

// search is the parent's side of a test.
type search struct {
	cast
	caller  string
	seeds   int
	timeout time.Duration
	out     string
}

func (s *search) worker() *worker { return &worker{caller: s.caller, timeout: s.timeout} }

// parseSeeds reads N or A..B.
func parseSeeds(text string) (first, last uint64, err error) {
	from, to, isRange := strings.Cut(text, "..")
	if !isRange {
		to = from
	}
	first, firstErr := strconv.ParseUint(from, 10, 63)
	last, err = strconv.ParseUint(to, 10, 63)
	if firstErr != nil || err != nil || first == 0 || last < first || last-first >= maxSeeds {
		return 0, 0, fmt.Errorf("simtest: %s=%q: write one seed, or a range such as 1..500 of at most %d", seedsVariable, text, maxSeeds)
	}
	return first, last, nil
}

// sweep gives seeds to the workers in order, so that the lowest failing one is found on any machine.
func (s *search) sweep() (err error) {
	first, last := uint64(1), uint64(s.seeds)
	if text := os.Getenv(seedsVariable); text != "" {
		if first, last, err = parseSeeds(text); err != nil {
			return err
		}
	}
	var mu sync.Mutex
	var found *answer
	next := first
	take := func() (uint64, bool) {
		mu.Lock()
		defer mu.Unlock()
		next++
		return next - 1, next-1 <= last && err == nil
	}
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			w := s.worker()
			defer w.stop()
			for seed, more := take(); more; seed, more = take() {
				a, failed := w.do(job{Plan: s.draw(seed).Format(), Twice: (seed-first)%twiceEvery == 0})
				mu.Lock()
				if failed != nil {
					err = failed
				} else if a.Report.Breach() && seed <= last {
					found, last = &a, seed
				}
				mu.Unlock()
			}
		})
	}
	if workers.Wait(); err != nil || found == nil {
		return err
	}
	return s.explain(last, *found)
}

var unsafeInName = regexp.MustCompile(`[^\w.-]+`)

// explain shrinks a failure, and saves its plan and timeline.
func (s *search) explain(seed uint64, found answer) error {
	w, plan := s.worker(), s.draw(seed)
	defer w.stop()
	if !found.Lost {
		again, err := w.do(job{Plan: plan.Format(), Twice: true})
		if err != nil {
			return err
		}
		if !again.Lost && again.Report.Hash != found.Report.Hash {
			again = lost("the code is not deterministic: another process does not repeat %q.\n%s", found.Report.Reason, usualCauses)
		}
		found = again
	}
	if !found.Lost {
		var err error
		if plan, err = shrink(w, plan); err == nil {
			found, err = w.do(job{Plan: plan.Format(), Draw: true})
		}
		if err != nil {
			return fmt.Errorf("seed %d fails, and cannot be shrunk and drawn: %w", seed, err)
		}
	}
	base := filepath.Join(s.out, fmt.Sprintf("%.100s-%d", unsafeInName.ReplaceAllString(s.caller, "-"), seed))
	f := &Failure{Seed: seed, Finding: found.Report.Reason, Plan: base + ".plan", Faults: len(plan.Faults),
		Repeat: fmt.Sprintf("%s=%d go test -count=1 -run '%s'", seedsVariable, seed, strings.ReplaceAll(pattern(s.caller), "'", `'\''`))}
	err := errors.Join(os.MkdirAll(s.out, 0o777), os.WriteFile(f.Plan, []byte(plan.Format()), 0o666))
	if found.Page != nil {
		f.Timeline = base + ".html"
		err = errors.Join(err, os.WriteFile(f.Timeline, found.Page, 0o666))
	}
	if err != nil {
		return errors.Join(f, err)
	}
	return f
}

func shrink(w *worker, plan *sim.Plan) (*sim.Plan, error) {
	ctx, cancel := context.WithTimeout(context.Background(), shrinkLimit)
	defer cancel()
	subject := reduce.Subject{Start: int64(warmUp), Noise: []string{unreliableSetting}, PhaseOption: durationSetting}
	small, err := reduce.Minimize(ctx, subject, plan, func(_ context.Context, p *sim.Plan) (*report.Report, error) {
		a, err := w.do(job{Plan: p.Format()})
		return a.Report, err
	})
	return small.Plan, err
}

func (s *search) replay(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	w := s.worker()
	defer w.stop()
	switch a, err := w.do(job{Plan: string(text), Twice: true}); {
	case err != nil:
		return fmt.Errorf("%s: %w", file, err)
	case a.Report.Breach():
		return fmt.Errorf("%s: %s", file, a.Report.Reason)
	case len(a.Idle) > 0:
		return fmt.Errorf("%s no longer tests what it did: %s", file, strings.Join(a.Idle, "; "))
	}
	return nil
}
