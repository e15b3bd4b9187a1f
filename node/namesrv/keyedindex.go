package namesrv

import (
	"slices"

	"lockstep/internal/invariant"
)

// keyedIndex finds the keyed topics of the current roster by name, so that a route query visits only its own topic's groups.
type keyedIndex struct {
	groups map[string][]string // by topic, each sorted
	pairs  int
}

func indexKeyed(r roster) *keyedIndex {
	x := &keyedIndex{groups: map[string][]string{}}
	for group, entry := range r { // tidy:unordered add keeps them sorted
		for topic := range entry.Keyed { // tidy:unordered copied into another table
			x.add(topic, group)
		}
	}
	return x
}

func (x *keyedIndex) add(topic, group string) {
	if i, found := slices.BinarySearch(x.groups[topic], group); !found {
		x.groups[topic] = slices.Insert(x.groups[topic], i, group)
		x.pairs++
	}
}

func (x *keyedIndex) remove(topic, group string) {
	i, found := slices.BinarySearch(x.groups[topic], group)
	if !found {
		return
	}
	x.pairs--
	x.groups[topic] = slices.Delete(x.groups[topic], i, i+1)
	if len(x.groups[topic]) == 0 {
		delete(x.groups, topic)
	}
}

// keyed returns the index, which is made again after whole groups have joined or left the roster.
func (rs *rosters) keyed() *keyedIndex {
	if rs.index == nil {
		rs.index = indexKeyed(rs.current)
	}
	return rs.index
}

// apply changes the current roster and its index.
func (rs *rosters) apply(c rosterChange) {
	rs.current.apply(c)
	if _, has := rs.current[c.Group].Keyed[c.Topic]; has {
		rs.keyed().add(c.Topic, c.Group)
	} else {
		rs.keyed().remove(c.Topic, c.Group)
	}
}

func (rs *rosters) checkIndex() {
	if rs.index == nil {
		return
	}
	pairs := 0
	for _, entry := range rs.current { // tidy:unordered only the sum is seen
		pairs += len(entry.Keyed)
	}
	sound := pairs == rs.index.pairs
	for topic, groups := range rs.index.groups { // tidy:unordered any one decides
		for _, group := range groups {
			_, has := rs.current[group].Keyed[topic]
			sound = sound && has
		}
	}
	invariant.That(sound, "the index of keyed topics has %d pairs, and differs from the roster's %d", rs.index.pairs, pairs)
}
