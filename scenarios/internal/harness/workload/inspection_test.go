package workload

import (
	"slices"
	"testing"
)

func TestEarliestStoreTimeMayPassPlaceholders(t *testing.T) {
	for name, c := range map[string]struct {
		queue []queuedMessage
		want  []int64
	}{
		"no placeholder":           {[]queuedMessage{{stored: 1}, {stored: 2}}, []int64{1}},
		"one behind the first":     {[]queuedMessage{{stored: 1}, {stored: 2, skipped: true}, {stored: 3}}, []int64{1}},
		"one in the first's place": {[]queuedMessage{{stored: 1, skipped: true}, {stored: 2}, {stored: 3}}, []int64{1, 2}},
	} {
		if got := earliestStoreTimes(c.queue); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
