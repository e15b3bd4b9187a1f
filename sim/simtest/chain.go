package simtest

import (
	"lockstep/checker"
	"lockstep/sim/testbed/causal"
	"lockstep/sim/testbed/diagram"
)

// delivery is one arrival of a message. Only a run that is recorded has any.
type delivery = causal.Input

// chain lists the messages that led to the step in which a finding was made, oldest first.
// A liveness finding has no such step.
func (r *record) chain(findings []checker.Finding) (rows []diagram.Row) {
	if len(findings) == 0 {
		return nil
	}
	var last *delivery
	switch f := findings[0]; {
	case f.Judge == "model":
		last = r.answers[f.At]
	case len(r.world.Findings()) > 0:
		last = r.lastStep
	}
	return last.Chain()
}

// underFinding prints a chain below the finding that it led to.
func underFinding(chain string) string {
	if chain == "" {
		return ""
	}
	return "\nafter these messages, each of which caused the next:\n" + chain
}

// step notes what has caused the handler that is about to run, unless the run has failed.
func (r *record) step(origin *delivery) {
	if r != nil && len(r.world.Findings()) == 0 {
		r.lastStep = origin
	}
}

// answered notes what has caused the end of an operation.
func (r *record) answered(stamp int64, origin *delivery) {
	if r != nil {
		r.answers[stamp] = origin
	}
}
