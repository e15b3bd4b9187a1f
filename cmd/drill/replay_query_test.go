package main

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"lockstep/checker"
	"lockstep/scenarios"
	"lockstep/scenarios/inspect"
)

func TestMessageShowsOnlyItsFindings(t *testing.T) {
	own := checker.Finding{Judge: "queue", Name: "lost", Text: "p1.1-5 is not there", At: 1}
	other := checker.Finding{Judge: "queue", Name: "refused-appears", Text: "p1.1-50 was refused", At: 1}
	rep := &scenarios.Report{Verdict: scenarios.Fail, Reason: other.String(), Findings: []string{other.String(), own.String()}}
	var out strings.Builder
	cmd := replayCommand()
	cmd.SetOut(&out)
	cmd.SetErr(&out)
	err := verdictOnMessages(cmd, &scenarios.Drill{}, rep, &inspect.Query{Messages: []string{"p1.1-5"}})
	if !errors.Is(err, errFailed) {
		t.Errorf("the command ends with %v", err)
	}
	for text, want := range map[string]bool{own.Text: true, other.Text: false, "1 of the run's findings": true} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("%q is printed: %v, in\n%s", text, !want, &out)
		}
	}
}

func TestTraceOfAMessageHasNoOtherFinding(t *testing.T) {
	const run = "testdata/lossy.yaml:1 --events --from 0s"
	for flags, want := range map[string]bool{"": true, " --message p1.1-1": false} {
		out, _ := executeWords(replayCommand(), run+flags)
		if regexp.MustCompile(`FINDING assertion/`).MatchString(out) != want {
			t.Errorf("with %q, the trace has the run's finding: %v", flags, !want)
		}
	}
}
