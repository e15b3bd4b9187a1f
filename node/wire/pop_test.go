package wire

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestPopHandleRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		long, short := rapid.Int64Min(0), rapid.Int32Min(0)
		want := PopHandle{long.Draw(t, "time"), long.Draw(t, "invisible"), PopToken(short.Draw(t, "token")),
			rapid.StringMatching(`[a-z-]{1,20}`).Draw(t, "broker"), short.Draw(t, "queue"), long.Draw(t, "offset")}
		if got, err := ParsePopHandle(want.String()); err != nil || got != want {
			t.Fatalf("%q reads as %+v, %v", want, got, err)
		}
	})
}

func FuzzPopHandle(f *testing.F) {
	for _, seed := range []string{"", "3 1700000000000 60000 77 0 broker-a 2 5", "3 1 6 77 0 b 2 5 4096", "3 1 6 -1 0 b 2 5", "3 1 6 7 0  2 5"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		h, err := ParsePopHandle(text)
		if again, _ := ParsePopHandle(h.String()); err == nil && (again != h || h.Token < 0 || h.Offset < 0) {
			t.Fatalf("%q reads as %+v, then as %+v", text, h, again)
		}
	})
}

func TestBatchAckOffsets(t *testing.T) {
	a := BatchAck{Start: 10, Bits: "BQE="}
	if got, err := a.Offsets(3); err != nil || !slices.Equal(got, []int64{10, 12, 18}) {
		t.Errorf("offsets %v, %v", got, err)
	}
	for _, bad := range []BatchAck{a, {Start: -1, Bits: "AQ=="}, {Bits: "?"}} {
		if got, err := bad.Offsets(2); err == nil {
			t.Errorf("%+v gives %v", bad, got)
		}
	}
}

func TestRelayAmendsPop(t *testing.T) {
	var f Frame
	f.SetHeader(&PopRequest{ConsumerGroup: "g", Topic: "t", PollTime: 15000})
	f.SetRelayed(Relayed{Try: "a.b", Poll: PollAmendment{Shortened: true, Rest: 2 * time.Second, DropsCommit: true}})
	if h, err := f.PopRequest(); err != nil || h.PollTime != 2000 || h.AttemptID != "a.b" {
		t.Errorf("header %+v, %v", h, err)
	}
}
