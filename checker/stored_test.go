package checker

import (
	"testing"

	"lockstep/internal/ha"
)

func TestStoredRecordsAreJudgedLikeMessages(t *testing.T) {
	rec := record("", 0, 0)
	for name, c := range map[string]struct {
		holders []ha.BrokerID
		set     ha.IDs
		renewal bool
		want    string
	}{
		"every member holds it":           {[]ha.BrokerID{1, 2}, ha.NewIDs(1, 2), false, ""},
		"it is not written":               {nil, ha.NewIDs(1, 2), false, "not-appended"},
		"a member lacks it":               {[]ha.BrokerID{1}, ha.NewIDs(1, 2), false, "member-lacks-it"},
		"below the floor":                 {[]ha.BrokerID{1}, ha.NewIDs(1), false, "below-min"},
		"a renewal below the floor":       {[]ha.BrokerID{1}, ha.NewIDs(1), true, ""},
		"a renewal that is not confirmed": {[]ha.BrokerID{1}, ha.NewIDs(1, 2), true, "served-unconfirmed"},
	} {
		w := newWorld()
		w.sets[1] = c.set
		for _, b := range c.holders {
			w.put(b, rec, true)
		}
		l := NewLedger(w)
		l.SetPolicy("g", all)
		if l.Stored(ackOf("commit"), c.renewal); names(l.Findings()) != c.want || l.Counts.Acknowledged != 0 {
			t.Errorf("%s: %v, %+v", name, l.Findings(), l.Counts)
		}
	}
}

func TestOnlyFaultsExcuseAStoredRecord(t *testing.T) {
	for _, wiped := range []bool{false, true} {
		w := newWorld()
		w.put(1, record("", 0, 0), true)
		w.put(2, record("", 0, 0), true)
		l := NewLedger(w)
		l.SetPolicy("g", all)
		key := l.Stored(ackOf("commit"), false)
		want := "change-lost"
		if wiped {
			l.StoreLost("g", 1, "wipe")
			l.StoreLost("g", 2, "wipe")
			want = ""
		}
		l.Promoted(Promotion{Group: "g", Master: 3, Epoch: 2})
		uses := l.Excused.Uses()
		named := len(uses) == 1 && uses[0].Name == CopiesDestroyed && uses[0].Covers[0] == key
		if names(l.Findings()) != want || l.LossAllowed(key) != wiped || named != wiped || l.Counts.Lost != 0 {
			t.Errorf("wiped %v: %v, excuses %v", wiped, l.Findings(), uses)
		}
	}
}
