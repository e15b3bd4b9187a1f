package host

import (
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"lockstep/internal/event"
)

func TestTextLogsNameTheMeaning(t *testing.T) {
	var text strings.Builder
	e := event.Event{Kind: event.Started, Node: "n", Broker: 1, Off: 1600, Off2: 1548, Text: "1@ba83b7/2 claim holds"}
	slog.New(slog.NewTextHandler(&text, &slog.HandlerOptions{ReplaceAttr: DropOldFields})).LogAttrs(t.Context(), slog.LevelInfo, "Started", attrsOf(&e)...)
	if want := " node=n broker=1 end=1600 confirm=1548 store=ba83b7 boot=2 intact=true\n"; !strings.HasSuffix(text.String(), want) {
		t.Errorf("got %q, want %q at its end", &text, want)
	}
}

func TestJSONLogsKeepTheOldFields(t *testing.T) {
	for k := event.None + 1; k.String() != "Kind?"; k++ {
		var text strings.Builder
		e := event.Event{Kind: k, Off: 1, Off2: 2, Count: 3, Text: "x"}
		slog.New(slog.NewJSONHandler(&text, nil)).LogAttrs(t.Context(), slog.LevelInfo, k.String(), attrsOf(&e)...)
		var got map[string]json.RawMessage
		if err := json.Unmarshal([]byte(text.String()), &got); err != nil {
			t.Fatal(err)
		}
		want := map[string]string{"offset": "1", "offset2": "2", oldCountName(k): "3", "text": `"x"`}
		for _, f := range e.Details() {
			name, value, _ := strings.Cut(f.String(), "=")
			if old, taken := want[name]; taken && old != value {
				t.Errorf("%v: %s has two meanings", k, name)
			}
			want[name] = value
		}
		for name, value := range want {
			if string(got[name]) != value {
				t.Errorf("%v: want %s=%s in %s", k, name, value, &text)
			}
		}
	}
}
