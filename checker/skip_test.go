package checker

import (
	"bytes"
	"encoding/binary"
	"testing"

	"lockstep/internal/ha"
)

func TestNewMasterMayHoldAPlaceholderThatWasAskedFor(t *testing.T) {
	rec := record("a", 0, 0)
	placeholder := bytes.Clone(rec)
	binary.BigEndian.PutUint64(placeholder[48:], 1<<32-1)
	for _, c := range []struct {
		name      string
		requested ha.LogOffset
		holds     []byte
		want      string
		lost      int
	}{
		{"the placeholder", 0, placeholder, "", 1},
		{"the message, which is not skipped yet", 0, rec, "", 0},
		{"a placeholder that nobody has asked for", 500, placeholder, "lost", 1},
		{"another message", 0, record("b", 0, 0), "lost", 1},
		{"nothing", 0, nil, "lost", 1},
	} {
		w := newWorld()
		w.put(1, rec, true)
		w.put(2, rec, true)
		w.put(3, c.holds, true)
		l := NewLedger(w)
		l.SetPolicy("g", all)
		l.Acknowledged(ackOf("a"))
		l.SkipRequested("g", c.requested)
		l.Promoted(Promotion{Group: "g", Master: 3, Epoch: 2, At: 2e9})
		if got := names(l.Findings()); got != c.want || l.Counts.Lost != c.lost {
			t.Errorf("%s: found %q with %d lost, want %q with %d", c.name, got, l.Counts.Lost, c.want, c.lost)
		}
		if l.Skipped("g", 0); l.Counts.Lost != 1 {
			t.Errorf("%s: %d are lost once the operator has an answer", c.name, l.Counts.Lost)
		}
	}
}
