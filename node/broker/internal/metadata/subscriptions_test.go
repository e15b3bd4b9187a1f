package metadata

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"lockstep/internal/ha"
	"lockstep/node/wire"
)

func drawTags(t *rapid.T) []string {
	return rapid.SliceOfN(rapid.SampledFrom([]string{"a", "ab", "b", "Aa", "BB", "红", "a b"}), 1, 5).Draw(t, "tags")
}

func drawFilter(t *rapid.T) Filter {
	kind := rapid.SampledFrom([]string{"", wire.ExpressionTag, wire.ExpressionSQL92}).Draw(t, "type")
	return NewFilter(kind, rapid.SampledFrom([]string{"*", strings.Join(drawTags(t), "||")}).Draw(t, "expression"))
}

func drawSubscriptionEntry(t *rapid.T, k OffsetKey) Entry {
	offset := rapid.Int64Range(0, 1<<50)
	filters := rapid.SliceOfN(rapid.Custom(drawFilter), 0, 3).Draw(t, "filters")
	if rapid.Bool().Draw(t, "head") {
		s := &Subscription{Started: ha.LogOffset(offset.Draw(t, "started")), Filters: filters}
		if rapid.Bool().Draw(t, "dated") {
			s.StartMillis, s.oldQueues = 1+offset.Draw(t, "millis"), rapid.Int32Range(0, 64).Draw(t, "old queues")
		}
		return subscriptionEntry(k, s)
	}
	q := &QueueState{}
	if rapid.Bool().Draw(t, "has a start") {
		q.Start, q.HasStart = offset.Draw(t, "start"), true
	}
	for _, f := range filters {
		q.Marks = append(q.Marks, Mark{f.Digest, offset.Draw(t, "mark")})
		q.Readers = append(q.Readers, Reader{rapid.Uint64().Draw(t, "reader"), f.Digest, rapid.Int64Min(0).Draw(t, "version")})
	}
	return Entry{Kind: putQueueState, Name: k.Group, Topic: k.Topic, Queue: rapid.Int32Range(0, 5).Draw(t, "queue"), queueState: q}
}

func TestSubscriptionEntriesDecodeAsTheyWereWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		encoded := appendEntry(nil, drawSubscriptionEntry(t, OffsetKey{"G", "T"}))
		entries, err := decodeEntries(metaVersion, encoded)
		if err != nil || !bytes.Equal(appendEntries(nil, entries...), encoded) {
			t.Fatalf("%x decodes to %+v, %v", encoded, entries, err)
		}
		// Whatever a damaged entry says, it can be applied.
		encoded[rapid.IntRange(1, len(encoded)-1).Draw(t, "at")] = rapid.Byte().Draw(t, "byte")
		if entries, err = decodeEntries(metaVersion, encoded); err == nil {
			st := newMetaState()
			st.applyEntries(entries)
		}
	})
}

func TestTagFiltersCompareAsSets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawTags(t), drawTags(t)
		contains := func(all, some []string) bool {
			return !slices.ContainsFunc(some, func(tag string) bool { return !slices.Contains(all, tag) })
		}
		x, y := NewFilter("", strings.Join(a, " || ")), NewFilter(wire.ExpressionTag, strings.Join(b, "||")+"||")
		if got, want := x.Covers(y), contains(a, b); got != want {
			t.Fatalf("%q covers %q: %v, want %v", a, b, got, want)
		}
		if got, want := x.Digest == y.Digest, contains(a, b) && contains(b, a); got != want {
			t.Fatalf("%q and %q have one digest: %v, want %v", a, b, got, want)
		}
	})
}

func TestWhichOtherFiltersCover(t *testing.T) {
	all, tag, sql := NewFilter("", "*"), NewFilter("", "a"), NewFilter(wire.ExpressionSQL92, "a")
	long := NewFilter("", "a||"+strings.Repeat("b", maxFilterText))
	for _, c := range []struct {
		wide, narrow Filter
		want         bool
	}{
		{all, sql, true}, {all, long, true}, {long, long, true}, {sql, NewFilter(wire.ExpressionSQL92, " a "), true},
		{tag, all, false}, {tag, sql, false}, {sql, tag, false}, {tag, long, false}, {long, tag, false},
	} {
		if got := c.wide.Covers(c.narrow); got != c.want {
			t.Errorf("%v covers %v: %v, want %v", c.wide, c.narrow, got, c.want)
		}
	}
}
