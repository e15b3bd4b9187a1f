package main

import (
	"fmt"
	"io"
	"slices"

	"lockstep/scenarios"
)

// counterparts are the drills that repeat those of controller mode in another mode.
var counterparts = map[string]struct {
	id     string
	covers []string
}{
	"classic": {"F1", []string{"A1", "A3", "A10", "A12"}},
	"dledger": {"F3", []string{"A3", "A5", "A6", "A8", "A10", "B3", "B8"}},
}

// inMode replaces drills with their counterpart in the mode that the settings select.
func inMode(drills []*scenarios.Drill, settings []scenarios.Option, report io.Writer) (out []*scenarios.Drill) {
	mode := ""
	for _, s := range settings {
		if s.Name == "mode" {
			mode = s.Value
		}
	}
	for _, d := range drills {
		if other, err := scenarios.Find(counterparts[mode].id); err == nil && slices.Contains(counterparts[mode].covers, d.ID) {
			_, _ = fmt.Fprintf(report, "in %s mode, %s is part of %s\n", mode, d.Title(), other.Title()) // only a note
			d = other
		}
		if !slices.Contains(out, d) {
			out = append(out, d)
		}
	}
	return out
}
