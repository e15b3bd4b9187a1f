package harness

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"time"

	"lockstep/checker"
	"lockstep/sim"
)

// TestMeasure: latencies by phase, the gap of the group that stood still, and the
// reconciliation, by hand.
func TestMeasure(t *testing.T) {
	send := func(key, queue string, begin, end int64, s checker.Status) checker.Op {
		return checker.Op{Kind: checker.Send, Key: key, Queue: queue, Invoke: begin * 1e6, Return: end * 1e6, Status: s}
	}
	read := func(key, queue string, at int64) checker.Op {
		return checker.Op{Kind: checker.Read, Key: key, Queue: queue, Return: at * 1e6, Status: checker.Done}
	}
	h := &checker.History{
		Ops: []checker.Op{
			send("a", "g1/T/0", 10, 12, checker.Done), send("b", "g2/T/0", 20, 24, checker.Done), send("c", "g1/T/0", 110, 118, checker.Done),
			send("d", "g2/T/0", 900, 903, checker.Done), send("e", "g1/T/0", 905, 910, checker.Unknown), send("f", "g1/T/0", 906, 910, checker.Refused),
			read("a", "g1/T/0", 15), read("b", "g2/T/0", 30), read("b", "g2/T/0", 26), read("c", "g1/T/0", 210), read("stranger", "g1/T/0", 905), read("b", "g2/T/0", 903),
		},
		Final: map[string][]checker.Entry{"g1/T/0": {{Key: "a"}, {Key: "c"}, {Key: "c"}, {Key: "stranger"}}, "g2/T/0": {{Key: "b"}, {Key: "e"}}},
	}
	r := Report{Sent: 6, Unknown: 1, Refused: 1, Lost: 1, Duplicates: 1}
	_, q := checker.CheckQueues(h)
	r.Measure(h.Ops, q.Sends, Phases{Fault: 100e6, Back: 800e6})
	if r.SendMillis != (Latencies{Percentiles{2, 4}, Percentiles{8, 8}, Percentiles{3, 3}}) {
		t.Errorf("sends %+v", r.SendMillis)
	}
	if r.ConsumeMillis != (Latencies{Before: Percentiles{5, 6}, During: Percentiles{100, 100}}) {
		t.Errorf("deliveries %+v", r.ConsumeMillis)
	}
	if r.WriteGapMillis != 879 || r.ConsumeGapMillis != 873 {
		t.Errorf("gaps %d and %d", r.WriteGapMillis, r.ConsumeGapMillis)
	}
	if r.Stored != 4 || r.Rates != (Rates{0.666667, 0.166667, 0.166667, 0.166667, 0.166667}) {
		t.Errorf("%d stored, %+v", r.Stored, r.Rates)
	}
}

// schema are the fields of every report: what readers of --json rely on.
var schema = []string{"acknowledged", "answers", "assertions", "consumeGapMillis", "consumeMillis", "consumed", "drill", "duplicates", "events", "findings", "hash",
	"host", "lossAllowed", "lost", "marks", "options", "rates", "reason", "refused", "resultCodes", "roles", "rtoMillis", "seed", "sendMillis", "sent",
	"simulatedSeconds", "stored", "timeline", "truncatedBytes", "unknown", "verdict", "wallSeconds", "writeGapMillis"}

// optional are the fields that only some reports have.
var optional = []string{"clientProfile", "version"}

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
	set := []Option{{"minInSyncReplicas", "2"}, {"writeLease", "off"}}
	for _, c := range []struct {
		rep  Report
		want string
	}{
		{Report{Drill: "A3", Seed: 7, Host: "sim"}, "drill run A3 --seed 7"},
		{Report{Drill: "A3", Seed: 7, Host: "sim", Set: set}, "drill run A3 --seed 7 --set minInSyncReplicas=2 --set writeLease=off"},
		{Report{Drill: "A3", Seed: 7, Host: "live", Pace: 3, Set: set[:1]}, "drill live A3 --seed 7 --set minInSyncReplicas=2 --pace 3"},
		{Report{Drill: "A3", Seed: 7, Host: "sim", Unlike: true, Set: set[1:]}, "drill sweep --drill A3 --seeds 7..7 --twice 1 --set writeLease=off"},
		{Report{Drill: "A3", Seed: 7, Host: "process", Set: []Option{{"bin", "/x/lockstep"}, {"rounds", "2"}}}, `drill chaos --data "$(mktemp -d)" --seed 7 --bin /x/lockstep --rounds 2`},
	} {
		if got := c.rep.Repeat("drill"); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	}
}

// TestReportsKeepWhatWasSet: with and without a world.
func TestReportsKeepWhatWasSet(t *testing.T) {
	set := []Option{{"groups", "1"}}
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
