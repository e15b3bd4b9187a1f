package fifo

import (
	"testing"

	"pgregory.net/rapid"
)

// TestFifo compares the ring with a slice.
func TestFifo(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var f Queue[int]
		var model []int
		n, seq := 0, uint64(0)
		for range rapid.IntRange(1, 200).Draw(t, "steps") {
			switch rapid.IntRange(0, 5).Draw(t, "op") {
			case 0, 1, 2:
				f.Push(n)
				model = append(model, n)
				n++
			case 3, 4:
				if len(model) > 0 {
					if got := f.Pop(); got != model[0] {
						t.Fatalf("pop %d, want %d", got, model[0])
					}
					model, seq = model[1:], seq+1
				}
			case 5:
				f.Shrink()
			}
			if f.Len() != len(model) {
				t.Fatalf("len %d, want %d", f.Len(), len(model))
			}
			for i, want := range model {
				if got := *f.At(seq + uint64(i)); got != want {
					t.Fatalf("at %d: %d, want %d", i, got, want)
				}
			}
		}
	})
}
