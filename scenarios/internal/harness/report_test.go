package harness_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"time"

	"lockstep/checker"
	. "lockstep/scenarios/internal/harness"
	"lockstep/sim"
)

// schema are the fields of every report: what readers of --json rely on.
var schema = []string{"acknowledged", "answers", "assertions", "consumeGapMillis", "consumeMillis", "consumed", "drill", "duplicates", "events", "findings", "hash",
	"host", "lossAllowed", "lost", "marks", "options", "rates", "reason", "refused", "resultCodes", "roles", "rtoMillis", "seed", "sendMillis", "sent",
	"simulatedSeconds", "stored", "timeline", "truncatedBytes", "unknown", "verdict", "wallSeconds", "writeGapMillis"}

// optional are the fields that only some reports have.
var optional = []string{"afterWarmUp", "noFailover", "clientProfile", "version", "checked", "checks"}

// TestReportsAreWhole: a report of whatever kind has every field of the schema, and no
// list or table in it is null.
func TestReportsAreWhole(t *testing.T) {
	reports := []*Report{{}, {Host: "process"}}
	for _, id := range []string{"S0", "C3"} {
		d, err := Find(id)
		if err != nil {
			t.Fatal(err)
		}
		_, rep, err := Execute(d, 1, RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		reports = append(reports, rep)
	}
	for _, rep := range reports {
		var b bytes.Buffer
		if err := rep.WriteJSON(&b); err != nil {
			t.Fatal(err)
		}
		var fields map[string]any
		if err := json.Unmarshal(b.Bytes(), &fields); err != nil {
			t.Fatal(err)
		}
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(fields)), func(n string) bool { return slices.Contains(optional, n) })
		if !slices.Equal(names, schema) {
			t.Errorf("%s %s: fields %v, want %v", rep.Host, rep.Drill, names, schema)
		}
		for _, n := range names {
			if fields[n] == nil {
				t.Errorf("%s %s: %s is null", rep.Host, rep.Drill, n)
			}
		}
	}
}

// TestRecoveryOfAnyGroup: the second group's master dies, and the report has the stages of
// its recovery.
func TestRecoveryOfAnyGroup(t *testing.T) {
	plan := &sim.Plan{Drill: mustFind(t, "S0").ID, Seed: 1, Faults: []*sim.Fault{Strike(sim.CrashSilent, At(time.Second), 0, "@master/b")}}
	_, rep, err := Execute(mustFind(t, "S0"), 1, RunOptions{Plan: plan})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range checker.Stages {
		if rep.RTOMillis[string(s)] == 0 {
			t.Errorf("%s was not reached: %v", s, rep.RTOMillis)
		}
	}
}

// TestRepeat: the command that brings a run back says all that made the run.
func TestRepeat(t *testing.T) {
	set := []Option{{Name: "minInSyncReplicas", Value: "2"}, {Name: "writeLease", Value: "off"}}
	for _, c := range []struct {
		rep  Report
		want string
	}{
		{Report{Drill: "A3", Seed: 7, Host: "sim"}, "drill run A3 --seed 7"},
		{Report{Drill: "A3", Seed: 7, Host: "sim", Set: set}, "drill run A3 --seed 7 --set minInSyncReplicas=2 --set writeLease=off"},
		{Report{Drill: "A3", Seed: 7, Host: "live", Pace: 3, Set: set[:1]}, "drill live A3 --seed 7 --set minInSyncReplicas=2 --pace 3"},
		{Report{Drill: "A3", Seed: 7, Host: "sim", Unlike: true, Set: set[1:]}, "drill sweep --drill A3 --seeds 7..7 --twice 1 --set writeLease=off"},
		{Report{Drill: "A3", Seed: 7, Host: "process", Set: []Option{{Name: "bin", Value: "/x/lockstep"}, {Name: "rounds", Value: "2"}}}, `drill chaos --data "$(mktemp -d)" --seed 7 --bin /x/lockstep --rounds 2`},
	} {
		if got := c.rep.Repeat("drill"); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

// TestReportsKeepWhatWasSet: with and without a world.
func TestReportsKeepWhatWasSet(t *testing.T) {
	set := []Option{{Name: "groups", Value: "1"}}
	pure := false
	for _, d := range Drills() {
		if d.ID != "S0" && (d.Pure == nil || pure) {
			continue
		}
		pure = pure || d.Pure != nil
		_, rep, err := Execute(d, 1, RunOptions{Settings: set})
		if err != nil || len(rep.Set) != 1 || rep.Set[0] != set[0] {
			t.Errorf("%s: %v, set %v", d.ID, err, rep.Set)
		}
	}
}
