package judge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"lockstep/checker"
	"lockstep/internal/event"
)

// rewrites brings each cause about, as far as this package sees it.
var rewrites = map[RewriteCause]func(*history){
	UncleanElection: func(h *history) {
		h.setup.Unclean, h.truth.Group(group).last.Unclean = true, true
		h.noteElection(event.Event{Kind: event.Elected, Group: group, Epoch: 1})
	},
	ExcusedLoss: func(h *history) {
		h.store("a1", "a2")
		h.acknowledge()
		h.Ledger.StoreLost(group, 1, "wiped")
		h.Ledger.StoreLost(group, 2, "wiped")
		h.Ledger.Promoted(checker.Promotion{Group: group, Master: 3, Epoch: 2, At: h.now()})
	},
	SkipRequest:  func(h *history) { NoteRewrite(h.Judge, SkipRequest) },
	Forgery:      func(h *history) { NoteRewrite(h.Judge, Forgery) },
	FullRollback: func(h *history) { MajorityRolledBack(h.Judge) },
}

func openWorld(t *testing.T) *history {
	t.Helper()
	h := newHistory(t)
	h.truth.Unscripted = true
	return h
}

func (h *history) stands(finding string, at int64) bool {
	judge, name, _ := strings.Cut(finding, "/")
	return len(Standing(h.Judge, []checker.Finding{{Judge: judge, Name: name, At: at}}, nil)) > 0
}

func TestRewriteFiltersOnlyLaterFindingsOfFeatures(t *testing.T) {
	standing := strings.Fields(`world/panic plan/stale activity/vacuous liveness/not-quiet convergence/diverged repair/not-salvaged
		strict/single-copy invariant/stale-alter members/no-successor ledger/lost ledger/cut-promised queue/lost queue/phantom
		register/vacuous promise/expired-early promise/lease-granted-twice pending/lost pop/never-delivered pop/never-returns pop/vanished grpc/skipped`)
	prompt := strings.Fields("ledger/seen-lost ledger/change-lost promise/two-holders keys/denied pop/wrong-message pending/early")
	backdated := strings.Fields("queue/read-lost register/not-linearizable pending/duplicated")
	for cause, rewrite := range rewrites {
		h := openWorld(t)
		at := h.now()
		rewrite(h)
		h.wait(time.Second)
		NoteRewrite(h.Judge, Forgery) // only the first counts
		if h.Marks[string(cause)] != 1 {
			t.Errorf("%s: the marks are %v", cause, h.Marks)
		}
		for _, f := range slices.Concat(standing, prompt, backdated) {
			if got := h.stands(f, at); got != slices.Contains(standing, f) {
				t.Errorf("%s: a later %s stands: %v", cause, f, got)
			}
			if got := h.stands(f, at-1); got == slices.Contains(backdated, f) {
				t.Errorf("%s: %s with an earlier time stands: %v", cause, f, got)
			}
		}
		uses := h.Ledger.Excused.Uses()
		if last := uses[len(uses)-1]; last.Name != checker.Rewritten || last.Count != len(prompt)+len(backdated) || last.Covers[0] != prompt[0] {
			t.Errorf("%s: counted %+v", cause, last)
		}
	}
}

func TestOnlyOpenRandomWorldsAreFiltered(t *testing.T) {
	for name, change := range map[string]func(*history){
		"a strict world":   func(h *history) { h.setup.Strict = true },
		"a scripted drill": func(h *history) { h.truth.Unscripted = false },
		"exactLoss":        func(h *history) { h.setup.ExactLoss = true },
	} {
		for cause, rewrite := range rewrites {
			h := openWorld(t)
			change(h)
			rewrite(h)
			if !h.stands("promise/two-holders", h.now()) {
				t.Errorf("%s is filtered when it is %s", name, cause)
			}
		}
	}
}

func TestCleanElectionAndUnexcusedLossAreNoRewrite(t *testing.T) {
	h := openWorld(t)
	h.store("a1", "a2")
	h.acknowledge()
	h.noteElection(event.Event{Kind: event.Elected, Group: group, Epoch: 1})
	h.Ledger.Promoted(checker.Promotion{Group: group, Master: 3, Epoch: 2, At: h.now()})
	if h.findings() != "lost" || !h.stands("promise/two-holders", h.now()) {
		t.Errorf("found %q, and the marks are %v", h.failed, h.Marks)
	}
}

func TestForkExplainsOnlyLaterLossesThatAreKeptAside(t *testing.T) {
	const forkedAt = 100
	ops := []checker.Op{{Kind: checker.Send, Status: checker.Done, Key: "m"}}
	for _, c := range []struct {
		name    string
		finding checker.Finding
		kept    bool
		want    string
	}{
		{"kept aside", checker.Finding{Judge: "ledger", Name: "lost", At: forkedAt}, true, ""},
		{"dated by its send", checker.Finding{Judge: "queue", Name: "lost", At: forkedAt - 1}, true, ""},
		{"destroyed", checker.Finding{Judge: "ledger", Name: "lost", At: forkedAt}, false, "not-salvaged"},
		{"lost before", checker.Finding{Judge: "ledger", Name: "lost", At: forkedAt - 1}, true, "lost"},
		{"never heals", checker.Finding{Judge: "liveness", Name: "not-quiet", At: forkedAt}, true, "not-quiet"},
	} {
		h := newHistory(t)
		h.fork = &fork{at: forkedAt, kept: map[string]bool{"m": c.kept}}
		got := ""
		if left := Standing(h.Judge, []checker.Finding{c.finding}, ops); len(left) > 0 {
			got = left[0].Name
		}
		if got != c.want {
			t.Errorf("%s: the first finding is %q, want %q", c.name, got, c.want)
		}
	}
}
