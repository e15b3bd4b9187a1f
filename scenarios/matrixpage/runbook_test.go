package matrixpage

import (
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lockstep/scenarios"
)

func TestRunbookFollowsTheMatrixAndTheAlerts(t *testing.T) {
	runbook, runbookErr := os.ReadFile("../../docs/runbook.md")
	rules, rulesErr := os.ReadFile("../../deploy/monitoring/alerts.yml")
	ruleTests, err := os.ReadFile("../../deploy/monitoring/alerts_test.yml")
	if err := errors.Join(runbookErr, rulesErr, err); err != nil {
		t.Fatal(err)
	}
	var rows []string
	for _, row := range scenarios.FailureMatrix() {
		rows = append(rows, "### "+row.Fault)
	}
	faults, _, _ := strings.Cut(string(runbook), "\n## Other problems")
	if sections := regexp.MustCompile(`(?m)^### .*`).FindAllString(faults, -1); !slices.Equal(sections, rows) {
		t.Errorf("the runbook has\n%q\nthe matrix has\n%q", sections, rows)
	}
	anchors := strings.NewReplacer(" ", "-", "'", "", ",", "").Replace(strings.ToLower(string(runbook)))
	for _, rule := range strings.Split(string(rules), "- alert: ")[1:] {
		name, _, _ := strings.Cut(rule, "\n")
		if _, anchor, _ := strings.Cut(rule, "docs/runbook.md#"); !strings.Contains(anchors, "#-"+strings.TrimSpace(anchor)+"\n") {
			t.Errorf("%s links to no section of the runbook", name)
		}
		if !strings.Contains(string(ruleTests), "alertname: "+name+"\n") {
			t.Errorf("%s has no promtool test", name)
		}
	}
}
