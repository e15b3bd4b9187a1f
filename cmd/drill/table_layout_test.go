package main

import (
	"slices"
	"strings"
	"testing"

	"lockstep/checker"
	"lockstep/scenarios"
	"lockstep/sim"
)

func TestTableLayout(t *testing.T) {
	for _, wide := range []bool{false, true} {
		var out strings.Builder
		tab := newTable(&out, &out)
		tab.wide = wide
		for _, d := range scenarios.Drills() {
			tab.add(&scenarios.Report{Drill: d.ID, Verdict: scenarios.Pass, Acknowledged: 1e9, Lost: 5, LossAllowed: 3, WriteGapMillis: 900,
				RTOMillis: map[string]int64{string(checker.FirstSend): 5800}}, nil)
		}
		tab.print()
		text := out.String()
		want := "A3 master-crash 1 pass 1000000000 5 5.8s 0.9s 0.9s "
		if wide {
			want += "- - - - - 5.8s - 0 "
		}
		want += "2 lost, NOT expected 3 lost, which can happen when"
		if !strings.Contains(strings.Join(strings.Fields(text), " "), want) || strings.Count(text, "\nfailover\n") != 1 {
			t.Errorf("wide %v: want %q in\n%s", wide, want, text)
		}
		if !wide && slices.ContainsFunc(strings.Split(text, "\n"), func(line string) bool { return len(line) > 100 }) {
			t.Errorf("wider than 100 columns:\n%s", text)
		}
	}
}

func TestLossCause(t *testing.T) {
	copies := func(n string) []scenarios.Option {
		return []scenarios.Option{{Name: "allAckInSyncStateSet", Value: "false"}, {Name: "inSyncReplicas", Value: n}}
	}
	async := []scenarios.Option{{Name: "flushDiskType", Value: "ASYNC_FLUSH"}}
	skipped := map[string]int{"damaged record skipped": 1}
	for want, r := range map[string]*scenarios.Report{
		"operator skips":   {Options: copies("1"), Marks: skipped, Excuses: []checker.ExcuseUse{{Name: checker.DamagedLog}}},
		"the master alone": {Options: copies("1"), Marks: skipped, Excuses: []checker.ExcuseUse{{Name: checker.SingleCopy}}},
		"inSyncReplicas=1": {Options: copies("1")},
		"inSyncReplicas=2": {Options: copies("2")},
		"unclean election": {Roles: []scenarios.RoleChange{{Why: "elected unclean"}}},
		"ASYNC_FLUSH":      {Options: async, Timeline: []scenarios.TimelineEntry{{What: string(sim.PowerLoss) + " a1"}}},
		"every copy":       {Options: async},
	} {
		if got := lossCause(r); !strings.Contains(got, want) {
			t.Errorf("%q, want %q in it", got, want)
		}
	}
}

func TestReplayNamesASkipAsTheCauseOfALoss(t *testing.T) {
	out, err := executeWords(replayCommand(), "../../scenarios/corpus/first-message-of-a-queue-is-skipped.plan")
	if want := "1 lost, which can happen when an operator skips"; err != nil || !strings.Contains(out, want) {
		t.Errorf("%v; want %q in\n%s", err, want, out)
	}
}
