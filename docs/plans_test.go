package docs

import (
	"strings"
	"testing"

	"lockstep/sim"
)

func TestExamplesOfPlansParse(t *testing.T) {
	page, err := Pages.ReadFile("reference/plans.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := strings.Split(string(page), "```text\n")[1:]
	if len(blocks) == 0 {
		t.Fatal("the page has no example")
	}
	for _, block := range blocks {
		text, _, _ := strings.Cut(block, "```")
		if strings.HasPrefix(text, "fault") {
			text = "lockstep plan 1\nnoise benign\n" + text + "end\n"
		}
		if _, err := sim.ParsePlan(text); err != nil {
			t.Errorf("%v in\n%s", err, text)
		}
	}
}
