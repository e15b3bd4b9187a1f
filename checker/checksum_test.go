package checker

import (
	"bytes"
	"testing"

	"lockstep/storage"
)

// Whichever byte of the master's copy rots before it acknowledges, the slave's copy is the message.
func TestRotOfTheMastersCopyBeforeItsAnswer(t *testing.T) {
	p, err := storage.PrepareRecord(nil, &storage.Draft{Topic: "T", Body: []byte("body"), Properties: []byte("KEYS\x01a\x02"), PropCRC: true})
	if err != nil {
		t.Fatal(err)
	}
	rec := make([]byte, p.Size())
	p.Place(rec, 0, 0, 0)
	for i := range rec {
		rotten := bytes.Clone(rec)
		rotten[i] ^= 0x10
		w := newWorld()
		w.put(1, rotten, true)
		w.put(2, rec, true)
		l := NewLedger(w)
		l.SetPolicy("g", all)
		l.Rotted("g", 1)
		if l.Acknowledged(ackOf("a")); len(l.Findings()) > 0 || l.newest["a"].hash != hashOf(rec) {
			t.Errorf("byte %d: the ledger keeps the damaged copy; findings: %v", i, l.Findings())
		}
	}
}
