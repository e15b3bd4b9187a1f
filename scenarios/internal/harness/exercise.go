package harness

// exercises are kept apart from the catalogue, because each is one pinned case of a drill in it.
var exercises []*Drill

// Exercises returns the exercises in their order.
func Exercises() []*Drill { return exercises }

// RegisterExercises adds exercises. The result lets a file call it from a variable declaration.
func RegisterExercises(all ...*Drill) bool {
	exercises = append(exercises, all...)
	return true
}

// IsExercise reports whether the drill is an exercise, or stands in for one.
func (d *Drill) IsExercise() bool { return d.Criterion != "" }

func findExercise(id string) *Drill {
	for _, first := range exercises {
		for d := first; d != nil; d = d.Instead {
			if d.ID == id {
				return d
			}
		}
	}
	return nil
}
