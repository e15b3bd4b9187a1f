package inspect

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"lockstep/scenarios"
	"lockstep/storage"
)

const lightLoad = "load: {rate: 8, clientProfile: lockstep}\nduration: 5s\n"

func drillOf(t *testing.T, text string) *scenarios.Drill {
	t.Helper()
	path := filepath.Join(t.TempDir(), "d.yaml")
	if err := os.WriteFile(path, []byte(lightLoad+text), 0o600); err != nil {
		t.Fatal(err)
	}
	d, err := scenarios.Find(path)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// answer also checks that the query leaves the run as it is without any observer.
func answer(t *testing.T, d *scenarios.Drill, q Query) string {
	t.Helper()
	s := NewSession(q)
	run, observed, err := scenarios.Execute(d, 1, scenarios.RunOptions{Observe: s.Observe})
	if err != nil {
		t.Fatal(err)
	}
	if _, plain, err := scenarios.Execute(d, 1, scenarios.RunOptions{}); err != nil || plain.Hash != observed.Hash {
		t.Fatalf("the query has changed the run: %v", err)
	}
	var out strings.Builder
	if err := s.Print(&out, run, scenarios.RunOptions{}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func match(t *testing.T, text string, want bool, patterns ...string) {
	t.Helper()
	for _, p := range patterns {
		if regexp.MustCompile(p).MatchString(text) != want {
			t.Errorf("a match of %q: want %t in\n%.3000s", p, want, text)
		}
	}
}

func TestFramesHaveNamesAndPeers(t *testing.T) {
	for mode, patterns := range map[string][]string{
		"controller": {`c1 > c2 +hello member=`, `c\d > c\d +MsgApp term=`, `a\d > a\d +append term=1 .*\[p\d`},
		"dledger":    {`a1 > a2 +hello member=`, `a\d > a\d +MsgApp term=.*\[p\d`},
	} {
		d := drillOf(t, "topology: {mode: "+mode+"}\nfaults: [{crash-silent: master, for: 1s}]")
		text := answer(t, d, Query{Trace: true, Traffic: true, To: 23 * time.Second})
		match(t, text, true, patterns...)
		match(t, text, true, `SUCCESS to SEND_MESSAGE\w* #`, `\(never arrives\)`, `connection to a\d opens`, `connection to a\d closes: `)
		match(t, text, false, `unreadable`, `disk operation \d`, `> \w+ +\d+ #`)
	}
}

func TestFilters(t *testing.T) {
	d := drillOf(t, "faults: [{crash: a1, for: 2s}]")
	text := answer(t, d, Query{Trace: true, Traffic: true, Nodes: []string{"c2"}, From: 20 * time.Second, To: 21 * time.Second})
	match(t, text, true, `c2 > c`, `c2 < c`, `FAULT crash a1`)
	match(t, text, false, `(?m)^ +(19|21)\.\d+s`, `a2 > a3`, `c1 > c3`)

	text = answer(t, d, Query{Trace: true, Traffic: true, Messages: []string{"p0.1-3"}})
	match(t, text, true, `(?s)SEND_MESSAGE.*disk write.*acknowledgement.*SUCCESS to SEND_MESSAGE.*SUCCESS to \w*PULL_MESSAGE`)
	match(t, text, false, `p0\.1-3\d`, `MsgHeartbeat`)

	text = answer(t, d, Query{States: []time.Duration{time.Hour, 21 * time.Second}})
	match(t, text, true, `(?s)State at 21\.0.*a1 +down +a start, after: crash.*State at .*master +\d +\{a1 a2 a3\} +held`)
}

func TestFailureShowsWhatCausedItsStep(t *testing.T) {
	d := drillOf(t, `settings: {allAckInSyncStateSet: false, inSyncReplicas: 1}
faults: [{cut: master > slaves, for: 2s}, {wipe-disk: master, at: 1s, for: 3s}]
expect: {lost: 0}`)
	run, rep, err := scenarios.Execute(d, 1, scenarios.RunOptions{})
	if err != nil || rep.Lost == 0 {
		t.Fatalf("nothing is lost: %v", err)
	}
	f, err := Explain(run, scenarios.RunOptions{}, &run.Findings[0])
	if err != nil || len(f.Chain) < 2 {
		t.Fatalf("%+v, %v", f, err)
	}
	match(t, f.State, true, f.Node+` +\d +master .*broker a\d(#\d)? to acknowledge`)
	match(t, f.Chain[0].Text, true, `SEND_MESSAGE.*KEYS=`+f.Message)
	match(t, f.Chain[len(f.Chain)-1].Text, true, `disk .*sync`)
}

func TestChainShowsTheElectionBehindAPromotion(t *testing.T) {
	d := drillOf(t, "faults: [{crash: master, for: 4s}]")
	trace := answer(t, d, Query{Trace: true, From: 20 * time.Second})
	serving := regexp.MustCompile(`([\d.]+s) +(a\d) +Serving broker=(a\d) epoch=2`).FindStringSubmatch(trace)
	if serving == nil || serving[2] != serving[3] {
		t.Fatalf("no successor serves under its own name: %q in\n%s", serving, trace)
	}
	at, err := time.ParseDuration(serving[1])
	if err != nil {
		t.Fatal(err)
	}
	text := answer(t, d, Query{Nodes: serving[2:3], States: []time.Duration{at + time.Microsecond}})
	match(t, text, true, `(?s)EVENT Elected group=broker-a broker=`+serving[2]+`.*EVENT Serving`)
}

func TestLongFramesAreCutAfterTheirFirstFields(t *testing.T) {
	for _, c := range []struct{ brief, more string }{
		{"PULL #1 a=1 b=2 c=3", " d=4 e=5"},
		{`ERROR #1 remark="x=1 \" y=2 {z}" [k@7] b=2 c=3`, ""},
		{"SUCCESS #1 a=1", " {set:[1,2], b=2}"},
	} {
		if brief, more := splitFields(c.brief + c.more); brief != c.brief || more != c.more {
			t.Errorf("got %q and %q, want %q and %q", brief, more, c.brief, c.more)
		}
	}
}

func TestEveryDiskOperationHasAName(t *testing.T) {
	for kind := storage.OpAppend; kind <= storage.OpDropGap; kind++ {
		if opNames[kind] == "" {
			t.Errorf("operation %d has no name", kind)
		}
	}
}
