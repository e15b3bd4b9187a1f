package fifo

import (
	"lockstep/internal/invariant"
)

// Queue is a queue of values in one ring that grows by doubling and is kept when
// it empties, so that a steady state allocates nothing. Each element has a
// sequence number that never changes: the first pushed has 0.
type Queue[T any] struct {
	ring  []T    // capacity is a power of two
	First uint64 // sequence number of the oldest element
	Next  uint64 // sequence number of the next push
}

// Len is the number of elements.
func (f *Queue[T]) Len() int { return int(f.Next - f.First) }

// Push adds v at the end.
func (f *Queue[T]) Push(v T) {
	if f.Len() == len(f.ring) {
		f.grow()
	}
	f.ring[f.Next&uint64(len(f.ring)-1)] = v
	f.Next++
}

// Front is the oldest element.
func (f *Queue[T]) Front() *T { return f.At(f.First) }

// At is the element with sequence number seq.
func (f *Queue[T]) At(seq uint64) *T {
	if seq-f.First >= f.Next-f.First { // short enough to be part of its callers: it runs for each message
		panic(invariant.Violation("fifo: there is no element of this number"))
	}
	return &f.ring[seq&uint64(len(f.ring)-1)]
}

// Pop removes the oldest element. Its slot is cleared, so that it keeps nothing
// alive.
func (f *Queue[T]) Pop() T {
	p := f.Front()
	v := *p
	*p = *new(T)
	f.First++
	return v
}

// reset empties the queue and releases its memory; sequence numbers go on.
func (f *Queue[T]) reset() { f.ring, f.First = nil, f.Next }

// keptRing is the capacity up to which an empty queue keeps its memory.
const keptRing = 64

// Shrink releases the memory of an empty queue that has grown large.
func (f *Queue[T]) Shrink() {
	if f.Len() == 0 && len(f.ring) > keptRing {
		f.reset()
	}
}

func (f *Queue[T]) grow() {
	ring := make([]T, max(2*len(f.ring), 8))
	for s := f.First; s < f.Next; s++ {
		ring[s&uint64(len(ring)-1)] = *f.At(s)
	}
	f.ring = ring
}
