package event

import "testing"

func TestFieldsAreNamedByKind(t *testing.T) {
	for want, e := range map[string]Event{
		"Truncated epoch=2 new-end=0 old-end=289 bytes=289": {Kind: Truncated, Epoch: 2, Off2: 289, Count: 289},
		`Started end=9 store="ba83b7" boot=2 intact=false`:  {Kind: Started, Off: 9, Text: "1@ba83b7/2 claim broken"},
		`DiskFull offset=7 detail="no room"`:                {Kind: DiskFull, Off: 7, Text: "no room"},
	} {
		if e.String() != want {
			t.Errorf("%s, want %s", e, want)
		}
	}
}
