package host

import (
	"log/slog"
	"slices"

	"lockstep/internal/event"
)

// Values of these types repeat a field under the name that earlier releases logged.
type (
	oldNumber int64
	oldText   string
)

// DropOldFields is a slog ReplaceAttr for logs that people read. It drops the fields offset,
// offset2, count and text where another field has the value under the name of its meaning.
func DropOldFields(_ []string, a slog.Attr) slog.Attr {
	if a.Value.Kind() == slog.KindAny {
		switch a.Value.Any().(type) {
		case oldNumber, oldText:
			return slog.Attr{}
		}
	}
	return a
}

// attrsOf are the fields of an event that say something.
func attrsOf(e *event.Event) []slog.Attr {
	out := make([]slog.Attr, 0, 12)
	put := func(zero bool, a slog.Attr) {
		if !zero && !slices.ContainsFunc(out, func(b slog.Attr) bool { return a.Key == b.Key }) {
			out = append(out, a)
		}
	}
	put(false, slog.String("node", e.Node))
	put(e.Group == "", slog.String("group", e.Group))
	put(e.Broker == 0, slog.Int64("broker", int64(e.Broker)))
	put(e.Epoch == 0, slog.Int64("epoch", int64(e.Epoch)))
	put(e.SetEpoch == 0, slog.Int64("setEpoch", int64(e.SetEpoch)))
	put(len(e.Set) == 0, slog.Any("set", e.Set))
	for _, f := range e.Details() {
		put(false, slog.Any(f.Name, f.Value))
	}
	put(e.Off == 0, slog.Any("offset", oldNumber(e.Off)))
	put(e.Off2 == 0, slog.Any("offset2", oldNumber(e.Off2)))
	put(e.Count == 0, slog.Any(oldCountName(e.Kind), oldNumber(e.Count)))
	put(e.Text == "", slog.Any("text", oldText(e.Text)))
	return out
}

func oldCountName(k event.Kind) string {
	switch k {
	case event.LeaseGranted, event.LeaseInstalled, event.LeaseExpired:
		return "generation"
	case event.ConfirmFrozen:
		return "thaws"
	}
	return "count"
}
