package worlds

import (
	"maps"
	"slices"
	"strings"

	"lockstep/scenarios/internal/harness"
	"lockstep/scenarios/internal/harness/workload"
	"lockstep/sim"
)

// Verb names something that a plan may have: a kind of fault, an action of a random world, or a workload.
type Verb string

// These two are options of a plan, and no entries of its list of workloads.
const (
	retention Verb = "retention" // segments expire during the run
	pending   Verb = "pending"   // delayed and transactional messages
)

// FaultVerbs lists the kinds of fault and the actions, in alphabetical order.
func FaultVerbs() (all []Verb) {
	for _, kind := range slices.AppendSeq(sim.Kinds(), maps.Keys(actions)) {
		if kind != sim.Action {
			all = append(all, Verb(kind))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// WorkloadVerbs lists the workloads, in alphabetical order.
func WorkloadVerbs() []Verb {
	all := []Verb{retention, pending}
	for _, name := range workload.Names() {
		all = append(all, Verb(name))
	}
	slices.Sort(all)
	return all
}

// VerbsOf lists what a plan has. A run may still leave a step out.
func VerbsOf(s *harness.Setup, faults []*sim.Fault) (all []Verb) {
	for _, f := range faults {
		all = append(all, verbOf(f))
	}
	for _, name := range s.Workloads {
		all = append(all, Verb(name))
	}
	if s.ExpiresSoon() {
		all = append(all, retention)
	}
	if s.PendingRate > 0 {
		all = append(all, pending)
	}
	return all
}

// verbOf looks into the text of an action, which holds the fault if its target or its time is found during the run.
func verbOf(f *sim.Fault) Verb {
	words := strings.Fields(f.Text)
	switch {
	case f.Kind != sim.Action:
	case strings.HasPrefix(f.Text, harness.ActPrefix):
		return Verb(strings.TrimPrefix(words[0], harness.ActPrefix))
	case strings.HasPrefix(f.Text, harness.ChainPrefix) && len(words) > 1:
		return Verb(words[1])
	case strings.HasPrefix(f.Text, harness.StagePrefix+"on ") && len(words) > 4: // see troubles.onEvent
		return Verb(words[4])
	}
	return Verb(f.Kind)
}
