package metadata

import (
	"cmp"
	"slices"
)

// New keys of a table are sorted in when there are minUnsorted, and an eighth of the others.
const minUnsorted = 4096

// keyOrder keeps the keys of a table in order, so that no step has to sort them all.
type keyOrder[K comparable] struct {
	sorted, added []K  // may name rows that have gone
	removed       bool // some have
}

// addKey notes that a table has got a new row.
func addKey[K comparable, V any](o *keyOrder[K], table map[K]V, k K, compare func(a, b K) int) {
	if n := len(o.sorted); len(o.added) == 0 && (n == 0 || compare(o.sorted[n-1], k) < 0) && n < 2*len(table) {
		o.sorted = append(o.sorted, k)
		return
	}
	o.added = append(o.added, k)
	if len(o.added) >= max(minUnsorted, len(o.sorted)/8) {
		orderedKeys(o, table, compare)
	}
}

// orderedKeys lists the keys of a table. The list never changes afterwards.
func orderedKeys[K comparable, V any](o *keyOrder[K], table map[K]V, compare func(a, b K) int) []K {
	slices.SortFunc(o.added, compare)
	keys := mergeKeys(o.sorted, o.added, compare)
	if o.removed {
		keys = slices.DeleteFunc(slices.Compact(slices.Clone(keys)), func(k K) bool {
			_, present := table[k]
			return !present
		})
	}
	if len(keys) != len(table) { // it was not filled by entries
		keys = make([]K, 0, len(table))
		for k := range table { // tidy:unordered sorted below
			keys = append(keys, k)
		}
		slices.SortFunc(keys, compare)
	}
	*o = keyOrder[K]{sorted: keys}
	return slices.Clip(keys)
}

// mergeKeys merges two sorted lists. It returns the first if the second is empty.
func mergeKeys[K comparable](sorted, added []K, compare func(a, b K) int) []K {
	if len(added) == 0 {
		return sorted
	}
	all := make([]K, 0, len(sorted)+len(added))
	for _, k := range added {
		below, _ := slices.BinarySearchFunc(sorted, k, compare)
		all, sorted = append(append(all, sorted[:below]...), k), sorted[below:]
	}
	return append(all, sorted...)
}

func compareQueues(a, b GroupQueue) int {
	return cmp.Or(compareRows(OffsetKey{a.Group, a.Topic}, OffsetKey{b.Group, b.Topic}), cmp.Compare(a.Queue, b.Queue))
}

// TopicNames lists the replicated topics in order. Nobody may change the list.
func (st *State) TopicNames() []string { return st.topicTexts.names(st.Topics) }
