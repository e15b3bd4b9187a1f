package main

import (
	"regexp"
	"strings"

	"lockstep/internal/plaintext"
	"lockstep/internal/program"
	"lockstep/scenarios"
	"lockstep/sim"
)

// A saved plan holds all that its run was judged by. It does so in comments, which every release can read.
const (
	madeBy = "# made by drill "
	// requireFaults holds a plan to the rule of its drill file.
	requireFaults = "# every fault must be applied"
	requireNote   = "#require|"
	fileNote      = "#file|" // before each line of the drill file
)

var madeByLine = regexp.MustCompile(madeBy + `(\S+)`)

// planText puts the drill file and the requirements before the plan's last line, so that a cut shows.
func planText(p *sim.Plan, d *scenarios.Drill) string {
	const end = "end\n"
	var b strings.Builder
	b.WriteString(strings.TrimSuffix(p.Format(), end))
	if d.FileText != "" {
		b.WriteString("# The drill file, for its expectations. The lines above decide the options and faults.\n")
	}
	for line := range strings.Lines(d.FileText) {
		b.WriteString(strings.TrimSpace(fileNote+" "+line) + "\n")
	}
	if d.Required != "" {
		b.WriteString(requireNote + " " + d.Required + "\n")
	}
	return b.String() + end + madeBy + program.Version() + "\n"
}

// planOfRun is the text of a finished run's plan.
func planOfRun(run *scenarios.Run) string {
	text := planText(run.Plan, run.Drill)
	if run.Faults.Required {
		text += requireFaults + "\n"
	}
	return text
}

// planNotes is the text behind a prefix, in all lines of a plan file that have it.
func planNotes(text []byte, prefix string) string {
	var b strings.Builder
	for line := range strings.Lines(plaintext.Normalize(text)) {
		if note, ok := strings.CutPrefix(strings.TrimSpace(line), prefix); ok {
			b.WriteString(note + "\n")
		}
	}
	return b.String()
}

// planVersion is the version that wrote a plan file, or "".
func planVersion(text []byte) string {
	if m := madeByLine.FindStringSubmatch(plaintext.Normalize(text)); m != nil {
		return m[1]
	}
	return ""
}
