package traffic

// Deletion names the groups and topics that one record has deleted.
type Deletion struct{ Groups, Topics map[string]bool }

// Covers reports whether a row about a group and a topic goes with the deletion.
func (d Deletion) Covers(group, topic string) bool { return d.Groups[group] || d.Topics[topic] }

// Index finds the rows of a table by their group and by their topic, so that a deletion visits only its own.
// The zero value is empty.
type Index[Row comparable] struct{ byGroup, byTopic rowsByName[Row] }

// rowsByName gives each row of a name the row's other name.
type rowsByName[Row comparable] map[string]map[Row]string

// Add enters a row. Either name may be empty.
func (x *Index[Row]) Add(row Row, group, topic string) {
	if x.byGroup == nil {
		x.byGroup = rowsByName[Row]{}
		x.byTopic = rowsByName[Row]{}
	}
	x.byGroup.add(group, row, topic)
	x.byTopic.add(topic, row, group)
}

// Remove takes out the rows that a deletion covers, and calls removed once for each, in any order.
func (x *Index[Row]) Remove(d Deletion, removed func(Row)) {
	x.byGroup.remove(d.Groups, x.byTopic, removed)
	x.byTopic.remove(d.Topics, x.byGroup, removed)
}

func (m rowsByName[Row]) add(name string, row Row, otherName string) {
	if name == "" {
		return
	}
	if m[name] == nil {
		m[name] = map[Row]string{}
	}
	m[name][row] = otherName
}

func (m rowsByName[Row]) remove(names map[string]bool, other rowsByName[Row], removed func(Row)) {
	for name := range names { // tidy:unordered it only deletes
		for row, otherName := range m[name] { // tidy:unordered it only deletes
			delete(other[otherName], row)
			if len(other[otherName]) == 0 {
				delete(other, otherName)
			}
			removed(row)
		}
		delete(m, name)
	}
}
