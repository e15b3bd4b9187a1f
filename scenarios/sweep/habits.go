package sweep

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"lockstep/scenarios"
	"lockstep/scenarios/habit"
)

// Habits count the runs of a sweep in which the servers have done each thing.
type Habits struct {
	Runs   int          `json:"runs"`
	Habits habit.Counts `json:"habits"`
}

func (h Habits) check() error {
	if h.Runs == 0 || len(h.Habits) == 0 {
		return errors.New("it holds no habits")
	}
	return nil
}

// habitSums adds up the habits of many runs.
type habitSums struct {
	now   Habits
	first map[string]*scenarios.Report // by habit, the run of the lowest seed that shows it
}

func newHabitSums() *habitSums {
	return &habitSums{now: Habits{Habits: habit.Counts{}}, first: map[string]*scenarios.Report{}}
}

// TakeHabits counts a run's habits, and removes them from its report, whose file they would swell.
func (s *Summary) TakeHabits(r *scenarios.Report) {
	s.habits.add(r)
	r.Habits = nil
}

func (s *habitSums) add(r *scenarios.Report) {
	s.now.Runs++
	s.now.Habits.Add(r.Habits, 1)
	run := &scenarios.Report{Drill: r.Drill, File: r.File, Seed: r.Seed}
	for _, h := range r.Habits {
		if known := s.first[h]; known == nil || r.Seed < known.Seed {
			s.first[h] = run
		}
	}
}

func (s *habitSums) judge(b Baseline[Habits]) error {
	switch {
	case b.File == "":
		return nil
	case s.now.Runs < habit.LeastRuns:
		return fmt.Errorf("--habits cannot fail with fewer than %d runs, and this sweep has made %d: give it more seeds", habit.LeastRuns, s.now.Runs)
	case b.Update:
		return b.write(s.now)
	case s.now.Runs != b.before.Runs:
		return fmt.Errorf("--habits %s is of %d runs, and this sweep has made %d: give both as many seeds", b.File, b.before.Runs, s.now.Runs)
	}
	var lines []string
	for _, c := range slices.Backward(habit.Changes(b.before.Habits, s.now.Habits)) {
		line := "\n  " + c.String()
		if !c.Lost() {
			line += "; see " + FailureGroup{s.first[c.Habit]}.firstRuns()
		}
		lines = append(lines, line)
	}
	if len(lines) == 0 {
		return nil
	}
	return &Failure{Text: "HABITS HAVE CHANGED:" + strings.Join(lines, "") + "\nIf that is intended, repeat the sweep with --update-habits"}
}
