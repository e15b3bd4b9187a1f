package harness

import "reflect"

// State returns the run's one value of type T, which starts as zero. A drill declares its own T
// for what its stages record and its assertions read. Nodes of a live world may call it concurrently.
func State[T any](r *Run) *T {
	value, _ := r.states.LoadOrStore(reflect.TypeFor[T](), new(T))
	return value.(*T)
}
