package simtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/checker"
	"lockstep/sim/testbed/diagram"
)

// maxChain is how many messages of a chain are shown.
const maxChain = 10

// delivery is one arrival of a message. Its journey names the delivery that made the sender send it.
// Only a run that is recorded has any.
type delivery struct {
	*journey
	at     time.Duration
	isCopy bool
}

// chain lists the messages that led to the step in which a finding was made, oldest first.
// A liveness finding has no such step.
func (r *record) chain(findings []checker.Finding) (rows []diagram.Row) {
	if len(findings) == 0 {
		return nil
	}
	var last *delivery
	switch f := findings[0]; {
	case len(r.world.Findings()) > 0:
		last = r.lastStep
	case f.Judge == "model":
		last = r.answers[f.At]
	}
	for d := last; d != nil && len(rows) < maxChain; d = d.cause {
		var fate string
		if took := (d.at - d.sent).Round(time.Millisecond); d.isCopy {
			fate = fmt.Sprintf(" (arrives again after %v)", took)
		} else if took >= lateAfter {
			fate = fmt.Sprintf(" (late by %v)", took)
		}
		rows = append(rows, diagram.Row{At: d.at, Node: d.from + " > " + d.to, Text: d.body + fate, Bad: fate != ""})
	}
	slices.Reverse(rows)
	return rows
}

func formatChain(rows []diagram.Row) string {
	var lines []string
	for _, row := range rows {
		lines = append(lines, fmt.Sprintf("%10.6fs %s: %s", row.At.Seconds(), row.Node, row.Text))
	}
	return strings.Join(lines, "\n")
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
