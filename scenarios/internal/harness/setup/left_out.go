package setup

import (
	"slices"

	"lockstep/sim/testbed/report"
)

// LeavesOut reports whether a setting rules out a load, a fault or a check, and notes that for the run's report.
// An empty setting rules out nothing.
func (s *Setup) LeavesOut(what string, because Setting) bool {
	if because == "" {
		return false
	}
	omission := report.Omission{What: what, Setting: string(because)}
	if !slices.Contains(s.leftOut, omission) {
		s.leftOut = append(slices.Clip(s.leftOut), omission)
	}
	return true
}

// LeftOut lists what LeavesOut has noted.
func (s *Setup) LeftOut() []report.Omission { return s.leftOut }
