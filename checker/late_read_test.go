package checker

import (
	"testing"

	"lockstep/internal/ha"
)

// A deposed master serves a message that is not on the disk of its successor, broker 3.
func TestLateReadAfterWipe(t *testing.T) {
	raft := Policy{Majority: true, Count: 2, Min: 2, Class: ha.ClassDurable}
	for _, c := range []struct {
		name        string
		policy      Policy
		epochs      ha.Epochs
		wiped, last ha.BrokerID
		want        string
	}{
		{"successor wiped", raft, nil, 3, 2, ""},
		{"another broker wiped", raft, nil, 4, 2, "seen-lost"},
		{"last master lacks it", raft, nil, 3, 3, "seen-lost"},
		{"epoch began behind it", all, ha.Epochs{{Epoch: 2, Start: 4096}}, 3, 2, ""},
		{"epoch began in its place", all, ha.Epochs{{Epoch: 2}}, 3, 2, "seen-lost"},
	} {
		rec, w := record("a", 0, 0), newWorld()
		w.put(1, rec, true)
		w.put(2, rec, true)
		l := NewLedger(w)
		l.SetPolicy("g", c.policy)
		l.Promoted(Promotion{Group: "g", Master: 3, Epoch: 2, Epochs: c.epochs})
		l.StoreLost("g", c.wiped, "wipe")
		l.Served("g", 1, 1, rec, 1e9)
		l.Final(Promotion{Group: "g", Master: c.last})
		if got := names(l.Findings()); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// A slave serves a message that its master, broker 1, no longer has.
func TestSlaveReadAfterItsMastersLoss(t *testing.T) {
	for _, c := range []struct {
		name   string
		policy Policy
		fault  func(l *Ledger)
		last   ha.BrokerID
		want   string
	}{
		{"the disk ignored syncs", all, func(l *Ledger) { l.Harmed("g", 1) }, 2, ""},
		{"the page cache is lost", received, func(l *Ledger) { l.PowerLost("g", 1) }, 2, ""},
		{"a failed sync dropped pages", received, func(l *Ledger) { l.SyncDropped("g", 1) }, 2, ""},
		{"a power loss takes nothing synced", all, func(l *Ledger) { l.PowerLost("g", 1) }, 2, "seen-lost"},
		{"another disk is harmed", all, func(l *Ledger) { l.Harmed("g", 3) }, 2, "seen-lost"},
		{"the last master lacks it", all, func(l *Ledger) { l.Harmed("g", 1) }, 1, "seen-lost"},
	} {
		rec, w := record("a", 0, 0), newWorld()
		w.put(2, rec, true)
		l := NewLedger(w)
		l.SetPolicy("g", c.policy)
		l.Promoted(Promotion{Group: "g", Master: 1, Epoch: 1})
		c.fault(l)
		l.Served("g", 2, 0, rec, 1e9)
		l.Final(Promotion{Group: "g", Master: c.last})
		if got := names(l.Findings()); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// Broker 1, the master of epoch 1, serves a message after two more elections. The second one is clean.
func TestReplacedMasterServesWhatAnEarlierElectionLost(t *testing.T) {
	rec := record("a", 0, 0)
	for _, c := range []struct {
		name      string
		unclean   bool
		start     ha.LogOffset
		electable ha.IDs
		want      string
	}{
		{"the first was unclean", true, 0, ha.NewIDs(3), ""},
		{"both were clean", false, 0, ha.NewIDs(3), "seen-lost"},
		{"the holder could have won", true, 0, ha.NewIDs(1, 3), "seen-lost"},
		{"the unclean winner had the message", true, ha.LogOffset(len(rec)), ha.NewIDs(3), "seen-lost"},
	} {
		w := newWorld()
		w.put(1, rec, true)
		w.put(2, rec, true)
		l := NewLedger(w)
		l.SetPolicy("g", all)
		epochs := ha.Epochs{{Epoch: 1}, {Epoch: 2, Start: c.start}, {Epoch: 3, Start: 1000}}
		l.Promoted(Promotion{Group: "g", Master: 3, Epoch: 2, Epochs: epochs[:2], Unclean: c.unclean, Electable: c.electable})
		l.Promoted(Promotion{Group: "g", Master: 3, Epoch: 3, Epochs: epochs})
		l.Served("g", 1, 1, rec, 1e9)
		if got := names(l.Findings()); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// Broker 2, a slave that is cut off, serves a message after an unclean election and a clean one.
func TestSlaveServesAMessageWhoseLossIsExcused(t *testing.T) {
	for _, c := range []struct {
		name   string
		served []byte
		want   string
	}{
		{"the same record", record("a", 0, 0), ""},
		{"another record of the key", record("a", 0, 1), "seen-lost"},
	} {
		w, l := acknowledged(all, true)
		l.Promoted(Promotion{Group: "g", Master: 3, Epoch: 2, Unclean: true, Electable: ha.NewIDs(3)})
		l.Promoted(Promotion{Group: "g", Master: 3, Epoch: 3})
		w.cached[2], w.durable[2] = c.served, c.served
		l.Served("g", 2, 0, c.served, 2e9)
		if got := names(l.Findings()); got != c.want || l.LossAllowed("a") != (c.want == "") {
			t.Errorf("%s: %q, want %q; the loss is allowed: %t", c.name, got, c.want, l.LossAllowed("a"))
		}
	}
}
