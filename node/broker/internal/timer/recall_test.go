package timer

import (
	"testing"

	"pgregory.net/rapid"

	"lockstep/node/broker/internal/pending"
)

func TestHandleRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Int64Min(0)
		want := handle{"T", "broker-a", "17", rapid.String().Draw(t, "key"), pending.Seq(n.Draw(t, "seq")), pending.Ticket(n.Draw(t, "ticket"))}
		if got, ok := parseHandle(want.String()); !ok || got != want {
			t.Fatalf("got %#v, want %#v", got, want)
		}
	})
}

func FuzzHandle(f *testing.F) {
	f.Add(handle{"T", "broker-a", "17", "a b", 3, 4}.String())
	f.Fuzz(func(t *testing.T, text string) {
		h, ok := parseHandle(text)
		if again, _ := parseHandle(h.String()); ok && again != h {
			t.Fatalf("%#v reads back as %#v", h, again)
		}
	})
}
