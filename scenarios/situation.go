package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"lockstep/scenarios/internal/drills/worlds"
	"lockstep/scenarios/internal/harness"
)

// Verb names something that a plan may have: a kind of fault, an action of a random world, or a workload.
type Verb = worlds.Verb

// Verbs lists all verbs, the workloads last.
func Verbs() []Verb { return append(worlds.FaultVerbs(), worlds.WorkloadVerbs()...) }

// Situation selects the runs whose plan has all of some verbs. The zero value selects every run.
type Situation []Verb

// ParseSituation reads verbs in any order. The error for an unknown one lists all.
func ParseSituation(words []string) (s Situation, err error) {
	for _, word := range words {
		if !slices.Contains(Verbs(), Verb(word)) {
			return nil, fmt.Errorf("no fault or workload is called %q\nfaults and actions: %s\nworkloads: %s",
				word, joinVerbs(worlds.FaultVerbs(), ", "), joinVerbs(worlds.WorkloadVerbs(), ", "))
		}
		s = append(s, Verb(word))
	}
	slices.Sort(s)
	return slices.Compact(s), nil
}

// String separates the verbs by commas.
func (s Situation) String() string { return joinVerbs(s, ",") }

func joinVerbs(verbs []Verb, separator string) string {
	words := make([]string, len(verbs))
	for i, verb := range verbs {
		words[i] = string(verb)
	}
	return strings.Join(words, separator)
}

// Selects draws the plan of a run, and reports whether it has every verb. It runs nothing.
func (s Situation) Selects(d *Drill, seed uint64, settings []Option) (bool, error) {
	if len(s) == 0 || d.Pure != nil {
		return len(s) == 0, nil
	}
	setup, faults, err := harness.Draft(d, seed, settings)
	if err != nil {
		return false, err
	}
	has := worlds.VerbsOf(setup, faults)
	return !slices.ContainsFunc(s, func(verb Verb) bool { return !slices.Contains(has, verb) }), nil
}
