package storage

import (
	"time"

	"lockstep/internal/ha"
	"lockstep/storage/internal/sidefile"
	"lockstep/storage/internal/storefs"
)

// NameHints is the file of a store's Hints.
const NameHints = storefs.DirLockstep + "/hints"

// Hints spare a restarted broker from reading the log again. They may be missing, or older or newer than the log,
// so their users check them.
type Hints struct {
	Store ha.StoreID // whose log they describe
	Scrub ScrubHint
	Marks MarksHint
}

// ScrubHint says how far the scrub has come.
type ScrubHint struct {
	// Next is the record at which the pass goes on, or 0 between passes.
	Next ha.LogOffset
	// Reached is the highest offset to which any pass has read.
	Reached ha.LogOffset
}

// MarksHint says that deduplication had forgotten every record in front of an offset.
type MarksHint struct {
	From ha.LogOffset
	// Epoch is that of the byte in front of From. Another one shows that the log was cut and has grown again.
	Epoch  ha.MasterEpoch
	Window time.Duration
}

// Encode returns the content of NameHints.
func (h Hints) Encode() []byte {
	return sidefile.Encode("hints",
		sidefile.Field("store", string(h.Store)),
		sidefile.FieldInt("scrub-next", int64(h.Scrub.Next)),
		sidefile.FieldInt("scrub-reached", int64(h.Scrub.Reached)),
		sidefile.FieldInt("marks-from", int64(h.Marks.From)),
		sidefile.FieldInt("marks-epoch", int64(h.Marks.Epoch)),
		sidefile.FieldInt("marks-window-millis", h.Marks.Window.Milliseconds()))
}

// readHints returns none for a file that is missing, damaged or another store's.
func (s *Store) readHints() Hints {
	f, _, err := sidefile.Read(s.fsys, NameHints, "hints")
	if err != nil || f.Get("store") != string(s.identity.Store) {
		return Hints{}
	}
	number := func(key string) int64 {
		n, _ := f.Number(key) // an absent one is 0
		return n
	}
	return Hints{
		Store: s.identity.Store,
		Scrub: ScrubHint{Next: ha.LogOffset(number("scrub-next")), Reached: ha.LogOffset(number("scrub-reached"))},
		Marks: MarksHint{
			From:   ha.LogOffset(number("marks-from")),
			Epoch:  ha.MasterEpoch(min(number("marks-epoch"), int64(ha.MaxEpoch))),
			Window: time.Duration(number("marks-window-millis")) * time.Millisecond,
		},
	}
}
