package checker

import (
	"testing"

	"lockstep/internal/ha"
)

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

// TestOtherRecordsAreNoDamage: a log that skips an epoch has other bytes at the places of its messages.
func TestOtherRecordsAreNoDamage(t *testing.T) {
	for start, want := range map[ha.LogOffset]string{0: "lost", 4096: ""} { // the second inherited the record
		w, rec := newWorld(), record("a", 0, 0)
		w.put(1, rec, true)
		w.put(2, record("x", 0, 0), true)
		l := NewLedger(w)
		l.SetPolicy("g", Policy{Count: 1, Min: 1, Class: ha.ClassDurable})
		l.Promoted(Promotion{Group: "g", Master: 1, Epoch: 2, Epochs: ha.Epochs{{Epoch: 1}, {Epoch: 2, Start: start}}})
		ack := ackOf("a")
		ack.Epoch = 2
		l.Acknowledged(ack)
		l.Rotted("g", 2)
		before := len(l.Findings())
		l.Promoted(Promotion{Group: "g", Master: 2, Epoch: 3, Electable: ha.NewIDs(1, 2), Epochs: ha.Epochs{{Epoch: 1}, {Epoch: 3, Start: 8192}}})
		if got := names(l.Findings()[before:]); got != want {
			t.Errorf("epoch 2 from %d: %v, want %q", start, l.Findings(), want)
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
