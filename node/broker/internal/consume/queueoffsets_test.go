package consume

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// TestSeekTail: a search by time among messages in memory is the one that looks at
// each of them from the newest on, and asks a few times only.
func TestSeekTail(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		from := rapid.Int64Range(0, 1<<40).Draw(t, "from")
		times := rapid.SliceOfN(rapid.Int64Range(0, 20), 1, 300).Draw(t, "times")
		slices.Sort(times)
		cold := rapid.IntRange(0, len(times)).Draw(t, "cold")
		millis := rapid.Int64Range(-1, 22).Draw(t, "millis")
		at := len(times)
		for at > cold && times[at-1] >= millis {
			at--
		}
		asked := 0
		off, ok := seekTail(from, from+int64(len(times)), millis, func(off int64) (int64, bool) {
			asked++
			i := off - from
			return times[i], i >= int64(cold)
		})
		if want := at > cold || cold == 0; ok != want || ok && off != from+int64(at) {
			t.Errorf("%d, %v, want %d, %v", off-from, ok, at, want)
		}
		if asked > 20 {
			t.Errorf("asked for %d of %d", asked, len(times))
		}
	})
}
