package checker

import "testing"

func TestLatentDamageKeepsThePromiseOpen(t *testing.T) {
	for last, want := range map[int64]string{1: "", 2: "lost"} {
		w, l := acknowledged(all, true)
		before := l.Sound("g", 2)
		w.durable[2], w.cached[2] = nil, nil
		l.Unreadable("g", 2, before)
		if l.Promoted(Promotion{Group: "g", Master: 2, Epoch: 2}); len(l.Findings()) > 0 {
			t.Errorf("at the promotion: %v", l.Findings())
		}
		if l.Final(Promotion{Group: "g", Master: idOf(last)}); names(l.Findings()) != want {
			t.Errorf("last master %d: %v, want %q", last, l.Findings(), want)
		}
	}
}

func TestElectableMemberMustHoldEverything(t *testing.T) {
	w, l := acknowledged(all, true)
	l.StaysElectable("g", 2, 0)
	w.durable[2], w.cached[2] = nil, nil
	if l.StaysElectable("g", 2, 0); len(l.Findings()) != 1 || names(l.Findings()) != "electable-lacking" {
		t.Errorf("got %v", l.Findings())
	}
}
