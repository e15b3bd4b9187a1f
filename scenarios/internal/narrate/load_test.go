package narrate

import (
	"regexp"
	"strings"
	"testing"

	"lockstep/scenarios/internal/drillfile"
	"lockstep/scenarios/internal/harness"
)

func TestRecordTellsStepsOfLoadAndRefusals(t *testing.T) {
	d, err := drillfile.Read("d.yaml", []byte(`
load: {rate: 10, bodyBytes: 16000, fixedBodies: true}
duration: 20s
faults:
  - {disk-bandwidth: brokers, bytes-per-second: 500000, for: 14s}
  - {rate: 50, at: 1s, for: 12s}
  - {loader: 7, in-flight: 2, at: 18s}
`))
	if err != nil {
		t.Fatal(err)
	}
	run, rep, err := harness.Execute(d, 1, harness.RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	told := Run(run, rep)
	if want := "to 50 messages a second"; !strings.Contains(told.Load, want) {
		t.Errorf("the load is %q, want %q in it", told.Load, want)
	}
	var steps strings.Builder
	for _, s := range told.Steps {
		steps.WriteString(s.What + "\n")
	}
	for _, inOrder := range []string{
		`from 10 to 50 messages.*begins to refuse.*refuses its last send`,
		`from 10 to 50 messages.*from 50 to 10 messages.*starts a loader`,
	} {
		if !regexp.MustCompile("(?s)" + inOrder).MatchString(steps.String()) {
			t.Errorf("no %q in\n%s", inOrder, &steps)
		}
	}
}
