// Package causal keeps the chain of messages that has led to a step. Whoever records a run gives each
// message the input of the step that sent it as its cause.
package causal

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"lockstep/sim/testbed/diagram"
)

// LateAfter is the time in transit from which a message counts as late.
const LateAfter = 20 * time.Millisecond

const (
	// maxRows is how many inputs of a chain are shown.
	maxRows = 10
	// Of the maxEarlier inputs before those, only the last maxEarlierEvents events are shown.
	maxEarlier       = 200
	maxEarlierEvents = 8
)

// Input is one arrival of a message, or another input of a node, which then has no From.
type Input struct {
	From, To, Text string
	More           string // the part of a long message that Text leaves out
	Sent, Arrived  time.Duration
	Repeated       bool     // the same message has arrived before
	Cause          *Input   // nil after a timer
	Events         []string // of the step that took this input
	// Premises are events elsewhere that the step has acted on, although they need not be among its causes.
	Premises []diagram.Row
}

// Chain lists the last inputs that led to this one, and then itself, each with its events. Earlier inputs show
// only their events. The premises of the last inputs are added. A nil Input has no chain.
func (in *Input) Chain() []diagram.Row {
	rows := in.causes()
	for shown := 0; in != nil && shown < maxRows; shown++ {
		for _, premise := range in.Premises {
			if !slices.Contains(rows, premise) {
				rows = slices.Insert(rows, 0, premise)
			}
		}
		in = in.Cause
	}
	slices.SortStableFunc(rows, func(a, b diagram.Row) int { return cmp.Compare(a.At, b.At) })
	return rows
}

func (in *Input) causes() (rows []diagram.Row) {
	for shown := 0; in != nil && shown < maxRows; shown++ {
		rows = slices.Concat([]diagram.Row{in.row()}, in.eventRows(), rows)
		in = in.Cause
	}
	var earlier []diagram.Row
	for seen := 0; in != nil && seen < maxEarlier; seen++ {
		earlier = append(in.eventRows(), earlier...)
		in = in.Cause
	}
	if len(earlier) == 0 {
		return rows
	}
	gap := diagram.Row{At: rows[0].At, Text: "(the inputs up to here are left out)"}
	return slices.Concat(earlier[max(0, len(earlier)-maxEarlierEvents):], []diagram.Row{gap}, rows)
}

func (in *Input) row() diagram.Row {
	row := diagram.Row{At: in.Arrived, Node: in.To, Text: in.Text + in.fate(), More: in.More, Bad: in.fate() != ""}
	if in.From != "" {
		row.Node = in.From + " > " + in.To
	}
	return row
}

func (in *Input) eventRows() (rows []diagram.Row) {
	for _, text := range in.Events {
		rows = append(rows, EventRow(in.Arrived, in.To, text))
	}
	return rows
}

// EventRow is an event as a chain shows it.
func EventRow(at time.Duration, node, text string) diagram.Row {
	return diagram.Row{At: at, Node: node, Text: "EVENT " + text}
}

func (in *Input) fate() string {
	took := (in.Arrived - in.Sent).Round(time.Millisecond)
	switch {
	case in.Repeated:
		return fmt.Sprintf(" (arrives again after %v)", took)
	case took >= LateAfter:
		return fmt.Sprintf(" (late by %v)", took)
	}
	return ""
}

// Format prints a chain with a line for each row, and no line break at the end.
func Format(rows []diagram.Row) string {
	var lines []string
	for _, row := range rows {
		text := row.Text
		if row.Node != "" {
			text = row.Node + ": " + text
		}
		if row.More != "" {
			text += " …"
		}
		lines = append(lines, fmt.Sprintf("%10.6fs %s", row.At.Seconds(), text))
	}
	return strings.Join(lines, "\n")
}
