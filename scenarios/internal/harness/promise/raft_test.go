package promise

import (
	"testing"

	"lockstep/internal/ha"
	"lockstep/storage"
)

func TestAMembersTermIsThatOfItsLastEntryBeforeAGap(t *testing.T) {
	trailer := func(term ha.MasterEpoch) []byte {
		r, err := storage.PrepareRecord(nil, &storage.Draft{Topic: storage.RaftTopic, Body: storage.EncodeTrailer(storage.RaftEntry{Term: term})})
		if err != nil {
			t.Fatal(err)
		}
		placed := make([]byte, r.Size())
		r.Place(placed, 0, 0, 0)
		return placed
	}
	durable := map[storage.RaftIndex][]byte{1: trailer(2), 2: trailer(3), 4: trailer(5)}
	for from, want := range map[storage.RaftIndex]uint64{1: 3, 2: 3, 3: 0, 4: 5} {
		if got := lastDurableTerm(from, func(i storage.RaftIndex) []byte { return durable[i] }); got != want {
			t.Errorf("from entry %d: term = %d, want %d", from, got, want)
		}
	}
}
