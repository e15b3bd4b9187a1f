//go:build explore

package mutants

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// killingPairs has the table and the job of scenarios/costs that fail with each mutant.
var killingPairs = map[string]string{
	"each-tag-meets-each-tag":               "tags: a heartbeat adds a tag",
	"fifo-topic-rewrites-the-file":          "FIFO topics: create a FIFO topic",
	"every-pop-searches-after-a-deployment": "filters of a group: a message for waiting pops",
	"start-keeps-an-entry-for-each-queue":   "groups that never commit: memory",
	"new-topic-wakes-every-pop":             "waiting pops: create a topic",
	"view-reads-the-largest-message":        "messages with keys: broker/33",
	"route-visits-every-group":              "broker groups: namesrv/105",
	"group-notices-visit-all-offsets":       "offsets: broker/19134",
	"command-checks-every-group":            "brokers of the controller: start of the controller",
}

// TestGrowthKills shows that the test of large tables can fail.
func TestGrowthKills(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	var ms []Mutant
	for _, name := range slices.Sorted(maps.Keys(killingPairs)) {
		m, err := Find(name)
		if err != nil {
			t.Fatal(err)
		}
		ms = append(ms, m)
	}
	schemata, err := Combine(root, ms)
	if err != nil {
		t.Fatal(err)
	}
	if len(schemata.Apart) > 0 {
		t.Fatalf("%v cannot be switched on in a shared build", schemata.Apart)
	}
	binary := buildSearch(t, root, "lockstep/scenarios/costs", schemata.Texts)
	for _, m := range ms {
		t.Run(m.Name, func(t *testing.T) {
			pair := killingPairs[m.Name]
			c := exec.CommandContext(t.Context(), binary, "-test.run", "TestWorkFollowsItsJob", "-times", "-only", "^"+pair+"$")
			c.Env = append(os.Environ(), Switch+"="+m.Name)
			out, err := c.CombinedOutput()
			if t.Logf("%s", out); err == nil || !strings.Contains(string(out), pair+": ") {
				t.Errorf("%q does not fail", pair)
			}
		})
	}
}
