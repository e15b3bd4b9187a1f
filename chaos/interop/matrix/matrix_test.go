package main

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/chaos/interop/driver"
	"lockstep/checker"
)

func oneCell(t *testing.T, events, name string) *cell {
	t.Helper()
	o := options{clients: "go-2.1.2 java-4.9.8 cpp", cells: name}
	series, cells, err := o.choose(events)
	if err != nil || len(cells) != 1 {
		t.Fatalf("%s has the cells %v: %v", name, cells, err)
	}
	cells[0].stage = &stage{events: series, ledger: slog.New(slog.DiscardHandler), began: time.Now().Add(-time.Hour)}
	return cells[0]
}

func TestListenersFeedTheJudge(t *testing.T) {
	type got = driver.Message
	all := strings.Fields("1A 2A 3A 4A 5A 6A 7A 8A")
	for _, c := range []struct {
		name, events string
		missing      int
		then         []got
		want         string
	}{
		{name: "all once", events: noEvent},
		{name: "a skip", events: "kill", missing: 1, want: "never-arrives"},
		{name: "a failure without a retry", events: "kill", missing: 1, then: []got{{Body: "8A", Attempt: 1, Failed: true}}, want: "never-arrives"},
		{name: "another tag", events: "kill", then: []got{{Body: "9B", Attempt: 1}}, want: "unwanted"},
		{name: "a retry of another tag", events: "kill", then: []got{{Body: "9B", Attempt: 2}}},
		{name: "never sent", events: "kill", then: []got{{Body: "ghost", Attempt: 2}}, want: "unwanted"},
		{name: "a repeat after an event", events: "kill", then: []got{{Body: "1A", Attempt: 1}}},
		{name: "a repeat without one", events: noEvent, then: []got{{Body: "1A", Attempt: 1}}, want: "repeated"},
		{name: "a repeat of a failed run", events: noEvent, then: []got{{Body: "1A", Failed: true}, {Body: "1A", Attempt: 2}}},
	} {
		cell, m := oneCell(t, c.events, "go-2.1.2/direct/push/tags"), member{name: "old", tags: "A"}
		cell.listen(m, got{Body: "subscribes"})
		cell.stage.began = cell.stage.began.Add(-time.Second)
		for _, id := range append(all, "9B") {
			sent := &message{run: id, Published: checker.Published{ID: id, Tag: id[1:]}}
			cell.try(sent)
			cell.acknowledge(sent)
		}
		for _, id := range all[:len(all)-c.missing] {
			cell.listen(m, got{Body: id, Attempt: 1, Finished: true})
		}
		for _, next := range c.then {
			next.Finished = true
			cell.listen(m, next)
		}
		var found []string
		for _, f := range cell.verdict().Findings {
			found = append(found, f.Name)
		}
		if strings.Join(found, " ") != c.want {
			t.Errorf("%s: found %v, want %q", c.name, found, c.want)
		}
	}
}

func TestACellThatSawNothingFails(t *testing.T) {
	if found := oneCell(t, "kill", "java-4.9.8/proxy/awaited").verdict().Findings; len(found) != 1 || found[0].Name != "too-little" {
		t.Errorf("found %v", found)
	}
}

func TestDrawnPairsCanBePlayed(t *testing.T) {
	pairs := drawPairs(7, 200)
	if !slices.Equal(pairs, drawPairs(7, 200)) || slices.Equal(pairs, drawPairs(8, 200)) {
		t.Error("the seed does not decide the pairs")
	}
	for _, name := range slices.Concat(pairs, fixedPairs) {
		if s, err := parseSeries(name); err != nil || len(s) != 2 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestALostRetryExcusesNoSkip(t *testing.T) {
	for failed, excused := range map[string]bool{"1A": false, "1A 2A": true} {
		cell, m := oneCell(t, "kill", "cpp/direct/push/tags"), member{name: "old", tags: "A"}
		cell.listen(m, driver.Message{Body: "subscribes"})
		cell.stage.began = cell.stage.began.Add(-time.Second)
		for _, id := range []string{"1A", "2A"} {
			sent := &message{run: id, Published: checker.Published{ID: id, Tag: "A"}}
			cell.try(sent)
			cell.acknowledge(sent)
		}
		for id := range strings.FieldsSeq(failed) {
			cell.listen(m, driver.Message{Body: id, Attempt: 1, Failed: true, Finished: true})
		}
		r := cell.verdict()
		r.Events = "kill"
		if got := lookUp(r, checker.Finding{Name: "never-arrives"}) != nil; got != excused {
			t.Errorf("1A and 2A are missing, and %s failed: excused = %v, want %v", failed, got, excused)
		}
	}
}
