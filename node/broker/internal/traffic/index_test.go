package traffic

import (
	"maps"
	"math/rand/v2"
	"testing"
)

func TestIndexRemovesExactlyTheCoveredRows(t *testing.T) {
	type row struct{ group, topic string }
	random := rand.New(rand.NewPCG(1, 2))
	names := []string{"a", "b", "c", "d", ""}
	name := func() string { return names[random.IntN(len(names))] }
	given := func() map[string]bool { return map[string]bool{names[random.IntN(len(names)-1)]: true} }
	var index Index[row]
	rows := map[row]bool{}
	for range 2000 {
		for range 3 {
			r := row{name(), name()}
			rows[r] = true
			index.Add(r, r.group, r.topic)
		}
		d := []Deletion{{Groups: given()}, {Topics: given()}, {given(), given()}}[random.IntN(3)]
		want := maps.Clone(rows)
		maps.DeleteFunc(want, func(r row, _ bool) bool { return d.Covers(r.group, r.topic) })
		index.Remove(d, func(r row) {
			if !rows[r] {
				t.Fatalf("%v is removed twice", r)
			}
			delete(rows, r)
		})
		if !maps.Equal(rows, want) {
			t.Fatalf("%v leaves %v, want %v", d, rows, want)
		}
	}
	index.Remove(Deletion{Groups: map[string]bool{"a": true, "b": true, "c": true, "d": true}}, func(row) {})
	index.Remove(Deletion{Topics: map[string]bool{"a": true, "b": true, "c": true, "d": true}}, func(row) {})
	if len(index.byGroup)+len(index.byTopic) > 0 {
		t.Errorf("the empty index holds %v", index)
	}
}
