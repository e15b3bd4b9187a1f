package timeline

import (
	"slices"
	"testing"
)

func TestLeasesAreRenewedRunOutAndAreGivenUp(t *testing.T) {
	var got leases
	got.note("a1", 1, 0, 10)
	got.note("a1", 1, 5, 10) // a1 then pauses
	got.note("a2", 2, 20, 10)
	got.note("a1", 1, 22, -7) // it wakes
	got.note("a2", 2, 25, 0)
	got.note("a2", 2, 28, 10)
	got.orphan("a2", 30)
	got.note("a3", 3, 33, 10)
	want := leases{{"a1", 1, 0, 15, false}, {"a2", 2, 20, 25, false}, {"a2", 2, 28, 30, false}, {"a2", 2, 30, 33, true}, {"a3", 3, 33, 43, false}}
	if !slices.Equal(got, want) {
		t.Errorf("leases = %v, want %v", got, want)
	}
}
